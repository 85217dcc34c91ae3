//go:build faults

package server

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand"
	"net"
	"os"
	"strconv"
	"syscall"
	"time"

	"troupe/actors/inject"
	"troupe/persistence"
	"troupe/persistence/faultfs"
)

// faultsVariable is the environment variable with the path at which a server creates a fault socket, unless it has
// inherited one.
const faultsVariable = "TROUPE_FAULTS"

// listenForFaults returns nil unless faultsVariable is set.
func listenForFaults() (net.Listener, error) {
	path := os.Getenv(faultsVariable)
	if path == "" {
		return nil, nil
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) { // left behind by a killed server
		return nil, fmt.Errorf("faults: %w", err)
	}
	return net.Listen("unix", path)
}

// harmfulFaults executes the commands that can lose or corrupt data, which a released binary lacks.
//
//	disk slow MS     each sync takes MS milliseconds longer
//	disk full        there is no more space on the disk
//	disk error       syncs fail
//	disk lose        the machine loses its power: files lose what was not synced, and the
//	                 process ends
//	disk ok          the disk works normally again
//	clock +5s        the wall clock jumps ahead; with a minus, back
//	clock ok         the wall clock is that of the machine again
//	drop KIND N      the next N messages to actors of a kind are lost
type harmfulFaults struct{ device *faultfs.Disk }

// newStorage returns storage options whose file operations can be made to fail.
func (h *harmfulFaults) newStorage() persistence.Options {
	h.device = faultfs.New(rand.Int63(), persistence.OpenFiles)
	return persistence.Options{Open: h.device.Open, WrapsOSFiles: true}
}

func (h *harmfulFaults) execute(c *faultCommand) error {
	switch c.verb {
	case "disk":
		return h.injectDiskFault(c)
	case "clock":
		if c.target == "ok" {
			inject.ResetClock()
			return nil
		}
		by, err := time.ParseDuration(c.target) // 0 if there is an error
		inject.JumpClock(by)
		return err
	case "drop":
		n, err := strconv.ParseUint(c.amount, 10, 31)
		if err != nil {
			return err
		}
		return inject.DropMessages(c.target, int(n))
	}
	return fmt.Errorf("unknown fault injection command %q: want disk, clock, panic, delay or drop", c.verb)
}

func (h *harmfulFaults) injectDiskFault(c *faultCommand) error {
	switch c.target {
	case "slow":
		by, err := c.millis()
		h.device.SlowSync(by)
		return err
	case "full":
		h.device.SetQuota(h.device.UsedBytes())
		return nil
	case "error":
		h.device.FailAlways(faultfs.Sync, syscall.EIO)
		return nil
	case "lose":
		c.afterAnswer = func() { _ = syscall.Kill(os.Getpid(), syscall.SIGKILL) } // can't fail
		return h.device.PowerLossOnRealFiles()
	case "ok":
		h.device.SlowSync(0)
		h.device.SetQuota(-1)
		h.device.FailAlways(faultfs.Sync, nil)
		return nil
	}
	return fmt.Errorf("unknown disk fault %q: want slow, full, error, lose or ok", c.target)
}

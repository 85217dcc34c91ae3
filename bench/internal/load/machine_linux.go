package load

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"troupe/actors/sys/proc"
)

// loopbackBytes is how many bytes have gone over loopback since boot; 0 if that is not known.
func loopbackBytes() uint64 {
	devices, _ := proc.Read(os.Getpid(), procfs.Proc.NetDev) // empty after an error
	return devices["lo"].RxBytes
}

// diskFlushes is how often the disk that holds dir has flushed its cache since boot; 0 if that is not known.
func diskFlushes(dir string) uint64 {
	const completed = 15 // since Linux 5.5
	return diskCounter(dir, completed)
}

// diskBytesWritten is how many bytes the disk that holds dir has been sent since boot; 0 if that is not known. A
// process's own counter would be too high, because it counts whole folios of the page cache.
func diskBytesWritten(dir string) uint64 {
	const sectorsWritten, sectorSize = 6, 512
	return sectorSize * diskCounter(dir, sectorsWritten)
}

// diskBusyTime is how long the disk that holds dir has had requests in flight since boot; 0 if that is not known.
func diskBusyTime(dir string) time.Duration {
	const ioTicks = 9
	return time.Duration(diskCounter(dir, ioTicks)) * time.Millisecond
}

// readMachineCPU returns zeros if the times are not known.
func readMachineCPU() (m machineCPU) {
	var allowed unix.CPUSet
	fs, err := procfs.NewDefaultFS()
	if err != nil || unix.SchedGetaffinity(0, &allowed) != nil {
		return m
	}
	stat, _ := fs.Stat() // empty after an error
	for i, c := range stat.CPU {
		if allowed.IsSet(int(i)) {
			busy := c.User + c.Nice + c.System + c.IRQ + c.SoftIRQ + c.Steal
			m.busy += busy
			m.total += busy + c.Idle + c.Iowait
		}
	}
	return m
}

// openedConnections is how many TCP connections have been opened from this network namespace.
func openedConnections() (float64, error) {
	snmp, err := proc.Read(os.Getpid(), procfs.Proc.Snmp)
	if err != nil || snmp.ActiveOpens == nil {
		return 0, errors.Join(errors.New("the kernel does not count TCP connections"), err)
	}
	return *snmp.ActiveOpens, nil
}

// diskCounter returns a counter of the disk that holds dir, by its index in the kernel's Documentation/block/stat.rst.
func diskCounter(dir string, i int) uint64 {
	var s unix.Stat_t
	if unix.Stat(dir, &s) != nil {
		return 0
	}
	text, _ := os.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/stat", unix.Major(s.Dev), unix.Minor(s.Dev))) // not every file system has a disk
	fields := strings.Fields(string(text))
	if len(fields) <= i {
		return 0
	}
	n, _ := strconv.ParseUint(fields[i], 10, 64) // 0 if it is no number
	return n
}

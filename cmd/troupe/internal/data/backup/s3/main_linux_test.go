package s3

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"troupe/bench/servers/lan"
)

// The tests point the SDK at mocks on loopback. Where the machine allows it, they also run in a network namespace that has
// nothing but loopback.
func init() { isolateNetwork = enterPrivateNetwork }

func enterPrivateNetwork() error {
	inside, status, err := lan.Private()
	if err != nil {
		fmt.Println("the tests use this machine's loopback:", err)
		return nil
	}
	if !inside {
		os.Exit(status)
	}
	loopback, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	loopback.SetUint16(unix.IFF_UP | unix.IFF_RUNNING)
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	return errors.Join(unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, loopback), unix.Close(socket))
}

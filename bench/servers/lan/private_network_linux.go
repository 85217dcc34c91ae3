package lan

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"syscall"
)

// privateNetworkEnv is an environment variable that Private sets for the process in the new network.
const privateNetworkEnv = "TROUPE_PRIVATE_NETWORK"

// Private re-executes this program, with the same arguments, in a new network namespace. It waits for that child
// process and returns its exit status. In the child, Private returns at once, and inside is true. It returns
// an error if this machine does not allow such a namespace.
func Private() (inside bool, status int, err error) {
	if os.Getenv(privateNetworkEnv) != "" {
		return true, 0, nil
	}
	tun, err := os.OpenFile(tunDevice, os.O_RDWR, 0)
	if err != nil {
		return false, 0, fmt.Errorf("a private network: %w", err)
	}
	if err := tun.Close(); err != nil {
		return false, 0, err
	}
	self, err := os.Executable()
	if err != nil {
		return false, 0, err
	}
	cmd := exec.Command(self, os.Args[1:]...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.Env = append(os.Environ(), privateNetworkEnv+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGTERM}
	if os.Geteuid() != 0 {
		cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}}
	}
	runtime.LockOSThread() // the kernel sends Pdeathsig when the thread that has started the process ends
	defer runtime.UnlockOSThread()
	// A signal may reach this process only, so it is passed on. The child gets a Ctrl-C twice.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	defer signal.Stop(signals)
	if err := cmd.Start(); err != nil {
		return false, 0, fmt.Errorf("a private network: %w (it takes root's rights, or unprivileged user namespaces)", err)
	}
	go func() {
		for s := range signals {
			_ = cmd.Process.Signal(s) // the process may have ended
		}
	}()
	err = cmd.Wait()
	if exit := new(exec.ExitError); err != nil && !errors.As(err, &exit) {
		return false, 0, err
	}
	if !cmd.ProcessState.Exited() {
		return false, 1, nil // the process was killed by a signal
	}
	return false, cmd.ProcessState.ExitCode(), nil
}

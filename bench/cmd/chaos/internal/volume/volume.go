// Package volume mounts ext4 file systems on loop devices, and freezes them, so that every write hangs in the kernel.
// This needs Linux, root, and the programs of e2fsprogs and util-linux.
//
// A frozen file system outlives the process that has frozen it, and whoever writes to it cannot even be killed. So each
// volume belongs to a process of its own, which cleans up however this one ends.
package volume

import (
	"bufio"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
)

//go:embed keeper.sh
var keeperScript string

// Volume is a mounted file system. Its methods must not be called concurrently.
type Volume struct {
	dir      string
	keeper   *exec.Cmd
	requests io.WriteCloser
	answers  *bufio.Scanner
}

// CheckSupported returns an error that says why this process cannot mount and freeze a volume below a directory, or nil.
func CheckSupported(parent string) error {
	dir, err := os.MkdirTemp(parent, "volume-")
	if err != nil {
		return err
	}
	v, err := Mount(dir)
	if err == nil {
		if err = v.Freeze(); err == nil {
			err = v.Thaw()
		}
		err = errors.Join(err, v.Close())
	}
	return errors.Join(err, os.Remove(dir))
}

// Mount mounts an empty volume on an absolute path, which it creates if necessary.
func Mount(dir string) (_ *Volume, err error) {
	if runtime.GOOS != "linux" || os.Geteuid() != 0 {
		return nil, errors.New("only root on Linux can mount a volume")
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	v := &Volume{dir: dir, keeper: exec.Command("sh", "-c", keeperScript, "volume", dir)}
	v.keeper.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // a signal to this process's group must not reach it
	v.requests, err = v.keeper.StdinPipe()
	if err != nil {
		return nil, err
	}
	output, err := v.keeper.StdoutPipe()
	if err != nil {
		return nil, err
	}
	v.answers = bufio.NewScanner(output)
	if err := v.keeper.Start(); err != nil {
		return nil, err
	}
	if err := v.awaitAnswer("mount"); err != nil {
		_ = v.keeper.Wait() // the error has its output, which says more than its exit status
		return nil, err
	}
	return v, nil
}

// Freeze makes all writes hang until Thaw or Close, but for at most ten minutes. This process must not write meanwhile.
func (v *Volume) Freeze() error { return v.request("freeze") }

// Thaw ends a Freeze.
func (v *Volume) Thaw() error { return v.request("thaw") }

// Close thaws and unmounts the volume. Its files stay at their paths.
func (v *Volume) Close() error {
	err := v.requests.Close()
	var output []string
	for v.answers.Scan() {
		output = append(output, v.answers.Text())
	}
	err = errors.Join(err, v.keeper.Wait())
	if err != nil || len(output) == 0 || output[len(output)-1] != "ok" {
		return errors.Join(fmt.Errorf("unmount the volume %s: %s", v.dir, strings.Join(output, " ")), err)
	}
	return nil
}

func (v *Volume) request(action string) error {
	if _, err := fmt.Fprintln(v.requests, action); err != nil {
		return fmt.Errorf("%s the volume %s: %w", action, v.dir, err)
	}
	return v.awaitAnswer(action)
}

func (v *Volume) awaitAnswer(action string) error {
	var output []string
	for v.answers.Scan() && v.answers.Text() != "failed" {
		if v.answers.Text() == "ok" {
			return nil
		}
		output = append(output, strings.TrimSpace(v.answers.Text()))
	}
	return fmt.Errorf("cannot %s the volume %s: %s", action, v.dir, strings.Join(output, " "))
}

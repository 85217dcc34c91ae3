package wrapped

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"
	"syscall"

	"troupe/cmd/troupe/internal/wrapped/job"
)

// startCommand starts the command in the caller's process group, and then takes the supervisor out of that group. If the
// system refuses the command, it sets result.StartError.
//
// The command inherits the group, because it could not join one whose leader is in another PID namespace.
func (s *supervision) startCommand() (err error) {
	var args []string
	for _, arg := range s.options.Args {
		args = append(args, string(arg))
	}
	attributes := &syscall.ProcAttr{Env: os.Environ(), Files: []uintptr{0, 1, 2}, Sys: commandAttributes()}
	attributes.Sys.Setpgid = s.options.OwnGroup
	s.mainPID, err = forkExec(string(s.options.Executable), args, attributes)
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		s.result = &Result{StartError: errno}
		return nil
	}
	if err != nil {
		return err
	}
	if _, err := syscall.Setsid(); err != nil {
		return os.NewSyscallError("setsid", err)
	}
	return s.perform(job.Started{PID: s.mainPID, Interrupt: s.takeInterrupt()})
}

// forkExec starts a program. Like execvp(3), it gives a script without "#!" to the shell.
func forkExec(path string, args []string, attributes *syscall.ProcAttr) (pid int, err error) {
	pid, err = syscall.ForkExec(path, args, attributes)
	if errors.Is(err, syscall.ENOEXEC) && isText(path) {
		return syscall.ForkExec("/bin/sh", append([]string{"/bin/sh", path}, args[1:]...), attributes)
	}
	return pid, err
}

// isText reports whether a file's first line could be a script's. A binary for another CPU must not be run by the shell.
func isText(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	head, err := io.ReadAll(io.LimitReader(f, 128))
	line, _, _ := bytes.Cut(head, []byte("\n"))
	return err == nil && !slices.ContainsFunc(line, func(b byte) bool { return b < '\a' })
}

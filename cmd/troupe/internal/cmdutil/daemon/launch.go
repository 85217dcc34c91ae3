package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	pollInterval   = 20 * time.Millisecond
	maxQuotedBytes = 4 << 10 // maximum bytes of a crashed server's output to include in an error
)

// LaunchResult describes a server process that Launch has started.
type LaunchResult struct {
	Pid   int
	Ready bool // the server serves clients or, as an ensemble member, has recovered its data
	// Warning names a feature that failed to start, such as the admin server; "" if there is none.
	Warning string
	Console string // the URL of the web console; "" if the admin port is not open
}

// PrintWarning prints the warning, if there is one.
func (s LaunchResult) PrintWarning(to io.Writer) {
	if s.Warning != "" {
		fmt.Fprintln(to, "warning:", s.Warning)
	}
}

// Launch starts a background server that logs to a file. It returns when the server is ready. If that takes longer than
// the wait duration, it returns as soon as the server has locked the data directory. If the server exits earlier, the
// error gives the reason.
func Launch(logPath string, wait time.Duration, args ...string) (LaunchResult, error) {
	program, err := os.Executable()
	if err != nil {
		return LaunchResult{}, fmt.Errorf("cannot find the path of the troupe binary: %w", err)
	}
	out, err := os.OpenFile(StdoutFilePath(logPath), os.O_CREATE|os.O_APPEND|os.O_RDWR, 0o640)
	if err != nil {
		return LaunchResult{}, fmt.Errorf("cannot open the file for the server's stdout and stderr: %w", err)
	}
	defer out.Close()
	printed, err := out.Seek(0, io.SeekEnd)
	if err != nil {
		return LaunchResult{}, fmt.Errorf("cannot seek in the file for the server's stdout and stderr: %w", err)
	}
	r, w, err := os.Pipe()
	if err != nil {
		return LaunchResult{}, fmt.Errorf("cannot create a pipe to the server process: %w", err)
	}
	defer r.Close()
	const descriptor = 3 // the child's file descriptor number for cmd.ExtraFiles[0]
	cmd := exec.Command(program, append([]string{"server", "--log-file", logPath, "--starter", strconv.Itoa(descriptor)}, args...)...)
	cmd.Args[0] = "troupe" // this process may have been invoked as zkServer.sh, but the server must not be
	cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = out, out, []*os.File{w}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	err = cmd.Start()
	_ = w.Close() // the child holds its own copy
	if err != nil {
		return LaunchResult{}, err
	}
	s := LaunchResult{Pid: cmd.Process.Pid}
	holds := false
	holds, s.Ready, err = awaitReady(readNotices(r), wait, &s)
	if !errors.Is(err, errExitedSilently) {
		return s, err
	}
	if holds {
		printed = 0 // read the output file from its start: the server has emptied it into the log
	}
	if err = cmd.Wait(); err == nil {
		return s, errors.New("the server was stopped before it served clients")
	}
	return s, fmt.Errorf("the server crashed (%w), see %s:\n%s", err, out.Name(), outputHead(out, printed))
}

// errExitedSilently means that the server exited without reporting a reason.
var errExitedSilently = errors.New("the server exited without reporting a reason")

// readNotices decodes a server's notices. The channel closes with the pipe.
func readNotices(r io.Reader) <-chan startupNotice {
	c := make(chan startupNotice, 8) // buffers all notices of a start, so that the goroutine ends even if nobody reads them
	go func() {
		defer close(c)
		for d := json.NewDecoder(r); ; {
			var n startupNotice
			if d.Decode(&n) != nil {
				return
			}
			c <- n
		}
	}()
	return c
}

// awaitReady reads the server's startup notices until the server is ready. After the wait duration, it returns as soon as
// the server has locked the data directory. holds reports whether the server has that lock. The server's warning
// and console are stored in the result.
func awaitReady(told <-chan startupNotice, wait time.Duration, result *LaunchResult) (holds, ready bool, err error) {
	late, stuck := time.After(wait), time.After(wait+2*killedTimeout)
	for {
		select {
		case n, more := <-told:
			switch {
			case !more:
				return holds, false, errExitedSilently
			case n.Running != nil:
				return holds, false, n.Running
			case n.Failed != "":
				return holds, false, errors.New(n.Failed)
			case n.Ready:
				return holds, true, nil
			case n.Warning != "":
				result.Warning = n.Warning
				continue
			case n.Console != "":
				result.Console = n.Console
				continue
			}
			holds = true
			if late == nil {
				return holds, false, nil
			}
		case <-late:
			late = nil
			if holds {
				return holds, false, nil
			}
		case <-stuck:
			return holds, false, errors.New("timed out waiting for the server to open its data directory; " +
				"the server process is still running, so check its log")
		}
	}
}

// outputHead returns the start of a process's output from an offset on, indented. After a crash it contains the panic.
func outputHead(out io.ReaderAt, begin int64) string {
	b, err := io.ReadAll(io.NewSectionReader(out, begin, maxQuotedBytes))
	if err != nil {
		return err.Error()
	}
	return "  " + strings.ReplaceAll(strings.TrimSpace(string(b)), "\n", "\n  ")
}

// LogFilePath returns the default log file of a background server.
func LogFilePath(dataDir string) string { return filepath.Join(dataDir, "troupe_server.log") }

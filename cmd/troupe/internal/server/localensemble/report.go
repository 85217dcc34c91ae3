package localensemble

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"

	"troupe/actors/admin/httpapi/console"
	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/state"
	"troupe/actors/sys/shellword"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/remote"
)

// report prints role changes and server exits since the last poll, and returns how many servers are still running.
func (e *ensemble) report(roles []state.Role) (left int) {
	serving := 0
	for i, c := range e.children {
		wasUp := c.isUp
		isChild := c.process.Running()
		isRestarted := roles[i] != state.RoleNone || c.exited && wasUp // the lock alone may be that of 'troupe restore'
		c.isUp = isChild || isRestarted && c.holdsDataDir()
		switch {
		case !c.exited && !isChild:
			c.exited = true
			c.role = state.RoleNone
			e.reportExit(c, c.describeExit())
		case wasUp && !c.isUp:
			c.role = state.RoleNone
			e.reportExit(c, c.describeExitAfterRestart())
		}
		if !c.isUp {
			continue
		}
		left++
		if roles[i] != c.role {
			c.role = roles[i]
			fmt.Fprintf(e.o.Stdout, "%s  %s  %s\n", c.name(), c.addr(), describe(c.role))
		}
		if c.role != state.RoleNone {
			serving++
		}
	}
	if serving > 0 && serving == left && !e.hasPrintedUsage {
		e.hasPrintedUsage = true
		e.printUsage()
	}
	if serving == len(e.children) && !e.wasFullyServing {
		e.wasFullyServing = true
		fmt.Fprintf(e.o.Stdout, "All serve: troupe cli --server %s\n", e.addrs())
	}
	return left
}

// printUsage prints how to reach the ensemble. It names all servers, because the user is invited to kill any of them.
func (e *ensemble) printUsage() {
	var consoles []string
	for _, c := range e.children {
		if url := c.consoleURL(); url != "" {
			consoles = append(consoles, url)
		}
	}
	if len(consoles) > 0 {
		fmt.Fprintf(e.o.Stdout, "Web console: %s\n", strings.Join(consoles, " or "))
	}
	fmt.Fprintf(e.o.Stdout, "To crash an actor of the leader: troupe ensemble crash tree --dir %s\n", shellword.Quote(filepath.Dir(e.members[0].dir)))
	fmt.Fprintf(e.o.Stdout, "To use the ensemble from another terminal, whichever server you kill:\nexport %s=%s\n", remote.ServerVariable, e.addrs())
}

// consoleURL returns the address of a server's console, or "" if it has none. The user may have edited its zoo.cfg.
func (c *serverProcess) consoleURL() string {
	cfg, _, err := config.Load(c.config())
	if err != nil || !c.isUp || c.lacksAdminPort.Load() {
		return ""
	}
	if cfg.Admin.Address == "" {
		cfg.Admin.Address = host
	}
	url := cfg.AdminURLSetting().Value
	if url == "" {
		return ""
	}
	return strings.TrimSuffix(url, "/") + console.Path + "/"
}

// reportExit reports that a server has exited, and how to restart it.
func (e *ensemble) reportExit(c *serverProcess, how string) {
	fmt.Fprintf(e.o.Stderr, "%s %s%s\n", c.name(), how, c.restartAdvice())
}

func (m member) restartAdvice() string {
	return "To start it again: troupe start " + shellword.Quote(m.config())
}

// describeExit says how the server's first process has ended. Only a failure needs the log.
func (c *serverProcess) describeExit() string {
	status, _ := c.process.State().Sys().(syscall.WaitStatus)
	switch {
	case status.Signaled():
		return fmt.Sprintf("was killed by %s. ", unix.SignalName(status.Signal()))
	case c.process.ExitCode() == 0:
		return "was stopped. "
	}
	return fmt.Sprintf("exited unexpectedly with status %d. Its log %s ends with\n%s\n", c.process.ExitCode(), c.logFile(), lastLogLines(c.logFile()))
}

// describeExitAfterRestart is like describeExit for a process that is not a child, whose exit status is unknown.
func (c *serverProcess) describeExitAfterRestart() string {
	if why := daemon.ExitReason(c.dataDir()); why != "" {
		return fmt.Sprintf("exited unexpectedly: %s. ", why)
	}
	if _, err := os.Stat(datadir.PidFilePath(c.dataDir())); errors.Is(err, fs.ErrNotExist) { // every exit that the server controls removes the file
		return "was stopped. "
	}
	return "was killed. "
}

// holdsDataDir reports whether some process runs in the server's data directory.
func (m member) holdsDataDir() bool {
	_, running, err := datadir.LockHolder(m.dataDir())
	return err == nil && running
}

// isNews reports whether an event in a server's log tells the user something new. Servers warn about peers that have
// exited, which this command has reported already.
func (e *ensemble) isNews(event logEvent) bool {
	if event.Level != zerolog.WarnLevel {
		return event.Level > zerolog.WarnLevel
	}
	if event.Code == "fault_injection_enabled" || event.Code == "fault_injected" { // the user's own doing
		return false
	}
	isAboutExitedPeer := slices.ContainsFunc(e.members, func(m member) bool {
		return string(event.Peer) == strconv.Itoa(m.id) && !m.holdsDataDir()
	})
	return !isAboutExitedPeer && !e.stopping.Load()
}

func describe(role state.Role) string {
	if role == state.RoleNone {
		return "is unavailable: it has no leader, or is starting"
	}
	return string(role)
}

func (e *ensemble) addrs() string {
	var addrs []string
	for _, c := range e.children {
		addrs = append(addrs, c.addr())
	}
	return strings.Join(addrs, ",")
}

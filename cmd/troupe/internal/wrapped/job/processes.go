package job

import (
	"fmt"
	"slices"
	"strings"
)

// Process is a running process.
type Process struct {
	PID, Parent, Group, Session int
	Name                        string
	Refuses                     bool // this user may not signal it
	// IdleFork is set if the process sleeps, and has not called exec since its fork, like a subshell that waits for a command.
	IdleFork bool
}

// Refusing returns the processes that this user may not signal.
func Refusing(all []Process) []Process {
	return slices.DeleteFunc(slices.Clone(all), func(p Process) bool { return !p.Refuses })
}

// CannotStop is the message about processes that refuse signals.
func CannotStop(names string) string {
	return "cannot stop " + names + ": no permission to signal another user's process; waiting for the exit"
}

// Describe lists processes for a message.
func Describe(all []Process) string {
	const maxListed = 20
	var names []string
	for _, p := range all[:min(len(all), maxListed)] {
		names = append(names, fmt.Sprintf("%q (pid %d)", p.Name, p.PID))
	}
	switch {
	case len(all) == 0: // the system does not list them
		return "processes of the command"
	case len(all) > maxListed:
		names = append(names, fmt.Sprintf("and %d more", len(all)-maxListed))
	}
	return strings.Join(names, ", ")
}

// WithoutDaemons returns the processes of a listing that are in the caller's session. Once the main process has exited by
// itself, every other process is a daemon, whoever its parent is.
func WithoutDaemons(all []Process, callerSession int) []Process {
	return slices.DeleteFunc(slices.Clone(all), func(p Process) bool { return p.Session != callerSession })
}

// onlyWaitForDaemons reports whether all processes that are no daemons are subshells that wait for one, directly or through
// each other. For "cd app && setsid ./service &", bash forks such a subshell, which lives as long as the service.
func onlyWaitForDaemons(others, all []Process) bool {
	for _, p := range others {
		hasChild := slices.ContainsFunc(all, func(child Process) bool { return child.Parent == p.PID })
		if !p.IdleFork || !hasChild || p.Refuses {
			return false
		}
	}
	return true
}

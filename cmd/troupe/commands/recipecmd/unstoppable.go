package recipecmd

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"mvdan.cc/sh/v3/syntax"

	"troupe/cmd/troupe/wrapped"
)

var (
	// userSwitchers run their command as another user. Other setuid programs, such as sendmail, are mostly brief helpers, so
	// they are refused only as the command itself.
	userSwitchers = []string{"sudo", "sudo-rs", "doas", "su", "pkexec", "ksu"}
	// launchers run the first of their arguments that is a program.
	launchers = []string{"env", "nice", "ionice", "nohup", "timeout", "setsid", "stdbuf", "flock", "time", "chrt", "taskset", "exec", "command", "xargs"}
	shells    = []string{"sh", "bash", "dash", "ksh", "zsh"}
)

// refuseUnstoppable returns an error for a command line that runs a program which this process could not signal. What a script
// does is unknown, so the supervisor also looks at the running processes.
func refuseUnstoppable(command []string) error {
	if wrapped.MaySignalAnyUser() {
		return nil
	}
	program := command[0]
	if !runsAsAnotherUser(program) {
		program = findUserSwitcher(command)
	}
	if program == "" {
		return nil
	}
	return fmt.Errorf("%s runs as another user, so this command could not stop it if the lock were lost; "+
		"run the lock itself as that user, as in: sudo troupe lock PATH -- COMMAND", program)
}

func runsAsAnotherUser(program string) bool {
	executable, err := findExecutable(program)
	if err != nil {
		return false
	}
	info, err := os.Stat(executable)
	return err == nil && info.Mode()&fs.ModeSetuid != 0 && int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid()
}

// findUserSwitcher returns the first of the userSwitchers that a command line runs, or "".
func findUserSwitcher(command []string) (found string) {
	name, args := filepath.Base(command[0]), command[1:]
	switch {
	case slices.Contains(userSwitchers, name) && runsAsAnotherUser(command[0]):
		return command[0]
	case name == "command" && len(args) > 0 && strings.EqualFold(args[0], "-v"): // only looks the program up
	case slices.Contains(launchers, name):
		isProgram := func(arg string) bool { _, err := findExecutable(arg); return err == nil }
		if i := slices.IndexFunc(args, isProgram); i >= 0 {
			return findUserSwitcher(args[i:])
		}
	case slices.Contains(shells, name) && len(args) >= 2 && strings.HasPrefix(args[0], "-") && strings.HasSuffix(args[0], "c"):
		script, err := syntax.NewParser().Parse(strings.NewReader(args[1]), "")
		if err != nil {
			return "" // the shell reports that
		}
		syntax.Walk(script, func(node syntax.Node) bool {
			if call, ok := node.(*syntax.CallExpr); ok && len(call.Args) > 0 && found == "" {
				words := make([]string, len(call.Args))
				for i, word := range call.Args {
					words[i] = word.Lit()
				}
				found = findUserSwitcher(words)
			}
			return found == ""
		})
	}
	return found
}

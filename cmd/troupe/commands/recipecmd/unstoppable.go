package recipecmd

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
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
	// conditions make what follows their && optional, unlike a step such as cd, which is expected to succeed.
	conditions   = []string{"[", "test", "command", "which", "type", "hash", "grep", "pgrep", "cmp", "diff"}
	shellShebang = regexp.MustCompile(`^#!.*[/ ](` + strings.Join(shells, "|") + `)\s`)
)

// maxScriptBytes is the size above which a file is not read as a script.
const maxScriptBytes = 1 << 20

// refuseUnstoppable returns an error for a command that runs a program which this process could not signal. It sees only plain
// calls, so the supervisor also looks at the running processes, and the lock is kept while such a process lives.
func refuseUnstoppable(command []string) error {
	if wrapped.MaySignalAnyUser() {
		return nil
	}
	program := command[0]
	if !runsAsAnotherUser(program) {
		program = switcherSearch{}.inCommand(command)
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

// switcherSearch finds the first of the userSwitchers that a command runs. It does not follow a script file into another one.
type switcherSearch struct{ isInFile bool }

func (s switcherSearch) inCommand(command []string) (found string) {
	name, args := filepath.Base(command[0]), command[1:]
	switch {
	case slices.Contains(userSwitchers, name) && runsAsAnotherUser(command[0]):
		return command[0]
	case name == "command" && len(args) > 0 && slices.Contains([]string{"-v", "-pv"}, strings.ToLower(args[0])): // only looks the program up
	case slices.Contains(launchers, name):
		isProgram := func(arg string) bool { _, err := findExecutable(arg); return err == nil }
		if i := slices.IndexFunc(args, isProgram); i >= 0 {
			return s.inCommand(args[i:])
		}
	case slices.Contains(shells, name):
		switch i := firstOperand(args); {
		case i > 0 && strings.HasSuffix(args[i-1], "c"):
			return s.inScript(args[i])
		case i >= 0 && !s.isInFile:
			return switcherSearch{isInFile: true}.inScript(readScript(args[i]))
		}
	case !s.isInFile:
		executable, _ := findExecutable(command[0]) // the shell reports a missing program
		if text := readScript(executable); shellShebang.MatchString(text) {
			return switcherSearch{isInFile: true}.inScript(text)
		}
	}
	return ""
}

// firstOperand returns the index of a shell's first argument that is no option, or -1. In "-euo pipefail job", it is that of job.
func firstOperand(args []string) int {
	for i := 0; i < len(args); i++ {
		switch {
		case !strings.HasPrefix(args[i], "-"):
			return i
		case strings.HasSuffix(args[i], "o"):
			i++
		}
	}
	return -1
}

// inScript leaves out the functions and the branches of a file: scripts of other authors have sudo in parts that never run.
func (s switcherSearch) inScript(text string) (found string) {
	script, err := syntax.NewParser().Parse(strings.NewReader(text), "")
	if err != nil {
		return "" // the shell reports that
	}
	optional := map[syntax.Node]bool{}
	syntax.Walk(script, func(node syntax.Node) bool {
		if optional[node] {
			return false
		}
		switch node := node.(type) {
		case *syntax.FuncDecl, *syntax.IfClause, *syntax.CaseClause:
			return !s.isInFile
		case *syntax.BinaryCmd:
			isBranch := node.Op == syntax.OrStmt || node.Op == syntax.AndStmt && isCondition(node.X)
			optional[node.Y] = s.isInFile && isBranch
		case *syntax.CallExpr:
			var words []string
			for _, word := range node.Args {
				words = append(words, word.Lit())
			}
			if len(words) > 0 && found == "" {
				found = s.inCommand(words)
			}
		}
		return found == ""
	})
	return found
}

// isCondition reports whether a statement is a test, or a list that has one.
func isCondition(statement *syntax.Stmt) bool {
	if statement.Negated {
		return true
	}
	switch command := statement.Cmd.(type) {
	case *syntax.TestClause, *syntax.ArithmCmd:
		return true
	case *syntax.BinaryCmd:
		return isCondition(command.X) || isCondition(command.Y)
	case *syntax.CallExpr:
		return len(command.Args) > 0 && slices.Contains(conditions, command.Args[0].Lit())
	}
	return false
}

// readScript returns "" for a file that is too large or unreadable, and for a pipe, which only the command may drain.
func readScript(path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > maxScriptBytes {
		return ""
	}
	text, _ := os.ReadFile(path) // the start of the command reports the error
	return string(text)
}

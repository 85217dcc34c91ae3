package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"troupe/bench/servers/servertest"
)

// rewordedSentences lists the released sentences that have a new text. Only a sentence for people belongs here: never a line
// that scripts parse, or one that the released manual quotes.
var rewordedSentences = []struct{ released, now string }{
	{
		"This comes from %s. Before it were asked: %s.\n",
		"This comes from %s, because the backup failed on the servers tried first: %s.\n",
	},
	{
		"The log begins at %s, of %s. What was before is not in it.\n",
		"The log begins at %s (written %s). Earlier changes are not in the log.\n",
	},
	{
		"What was between %s and %s is not in the backup.\n",
		"What was written between zxids %s and %s is not in the backup.\n",
	},
	{
		"They are as they were at %s.",
		"The znodes are as they were at %s.",
	},
	{
		"A server of an ensemble does not start there without its number in %s.\n",
		"A server of an ensemble does not start from this export until you write its server id to %s.\n",
	},
	{
		"Its admin server resets counters only for users who log in there: 4lw.commands.whitelist lacks srst, crst and stmk.",
		"The admin server resets counters only for authenticated users: 4lw.commands.whitelist lacks srst, crst and stmk.",
	},
	{
		"Jobs that copy the old servers' version-2 copy old data from now on: use 'troupe backup' in their place.",
		"Backup jobs that copy the old servers' version-2 now get stale data: use 'troupe backup' instead.",
	},
	{
		"Put this line into the zoo.cfg of every server, for a start without data:\n%s",
		"Add this line to the zoo.cfg of every server; a server needs the line if it ever starts with an empty disk:\n%s",
	},
	{
		"The data of an Apache ZooKeeper were taken over: %s.\n",
		"Imported the data of Apache ZooKeeper: %s.\n",
	},
	{
		"The list of servers is %s.\n",
		"The membership is %s.\n",
	},
	{
		"To go back to it, %s%s:\n  troupe restore%s --from %s --replace\n",
		"To undo the restore, %s%s:\n  troupe restore%s --from %s --replace\n",
	},
}

// Scripts parse the standard output of commands, so every line that a release has printed must keep its text, unless
// it is listed in rewordedSentences.
func TestOutput_KeepsLinesThatScriptsParse(t *testing.T) {
	t.Parallel()
	released := printed(t, filepath.Join(servertest.ReleasedSource(t, previousRelease), "cmd", "troupe"))
	if len(released) < 50 {
		t.Fatalf("found %d output lines in the release's source, want at least 50", len(released))
	}
	now := printed(t, ".")
	maps.Copy(now, printed(t, filepath.Join("..", "..", "bench"))) // the bench and chaos commands are in this directory
	for _, r := range rewordedSentences {
		old, current := strconv.Quote(r.released), strconv.Quote(r.now)
		if !released[old] {
			t.Errorf("release %s does not print %s: remove it from rewordedSentences", previousRelease, old)
		}
		delete(released, old)
		released[current] = true // the new text must be printed instead
	}
	for line := range released {
		if !now[line] {
			t.Errorf("no command prints %s any more", line)
		}
	}
}

// printed parses the Go files in dir, and returns the string literals of all fmt.Fprint, Fprintf and Fprintln calls
// that write to a command's standard output: to a writer named out, or to OutOrStdout().
func printed(t *testing.T, dir string) map[string]bool {
	t.Helper()
	texts := make(map[string]bool)
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if call, ok := n.(*ast.CallExpr); ok && len(call.Args) > 1 && strings.HasPrefix(nameOf(call.Fun), "Fprint") {
				to := call.Args[0]
				if made, ok := to.(*ast.CallExpr); ok {
					to = made.Fun
				}
				text, ok := call.Args[1].(*ast.BasicLit)
				if name := nameOf(to); ok && (name == "out" || name == "OutOrStdout") {
					texts[text.Value] = true
				}
			}
			return true
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return texts
}

// nameOf returns the last part of a name such as cmd.OutOrStdout, or "" for another expression.
func nameOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

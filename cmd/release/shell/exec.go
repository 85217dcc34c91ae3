package main

import (
	"context"
	"os"
	"syscall"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/interp"
	"mvdan.cc/sh/v3/syntax"
)

// execSites are the positions of exec calls that may replace the shell's process. That makes the server the container's
// first process, so that it receives signals.
type execSites map[syntax.Pos]bool

// findExecSites returns the exec calls in a script that may replace the shell's process. It skips subshells, pipelines,
// background jobs and functions, which other shells may run in a child process.
func findExecSites(file *syntax.File) execSites {
	p := execSites{}
	syntax.Walk(file, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Subshell, *syntax.CmdSubst, *syntax.ProcSubst, *syntax.FuncDecl, *syntax.CoprocClause:
			return false
		case *syntax.BinaryCmd:
			return n.Op != syntax.Pipe && n.Op != syntax.PipeAll
		case *syntax.Stmt:
			return !n.Background
		case *syntax.CallExpr:
			if len(n.Args) > 1 && n.Args[0].Lit() == "exec" {
				p[n.Pos()] = true
			}
		}
		return true
	})
	return p
}

// call is an interp.CallHandlerFunc. If the command is an exec at one of the positions in p, it replaces the shell's
// process by execve.
func (p execSites) call(ctx context.Context, args []string) ([]string, error) {
	here := interp.HandlerCtx(ctx)
	if len(args) < 2 || args[0] != "exec" || !p[here.Pos] || here.Stdin != os.Stdin || here.Stdout != os.Stdout || here.Stderr != os.Stderr {
		return args, nil
	}
	path, err := interp.LookPathDir(here.Dir, here.Env, args[1])
	if err == nil && os.Chdir(here.Dir) == nil {
		_ = syscall.Exec(path, args[1:], exported(here.Env)) // returns only if it fails, and then the shell reports why
	}
	return args, nil
}

// exported returns the shell's exported variables as an environment for a program.
func exported(all expand.Environ) []string {
	last := map[string]string{}
	for name, v := range all.Each {
		delete(last, name)
		if v.IsSet() && v.Exported && v.Kind == expand.String {
			last[name] = v.String()
		}
	}
	list := make([]string, 0, len(last))
	for name, value := range last {
		list = append(list, name+"="+value)
	}
	return list
}

package entrypoint

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"

	"mvdan.cc/sh/v3/syntax"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/containers/imageconfig"
	"troupe/cmd/troupe/internal/containers/pod"
	"troupe/cmd/troupe/internal/zkscript"
)

// Commands are the binary's own commands.
type Commands interface {
	pod.Commands
	// Parse interprets a command line of 'troupe' with the commands' own flags, wherever they stand.
	Parse(args []string, defaultConfig string) Command
}

// Run runs a process's command line, which begins with the name of the binary or script, and returns the exit status.
func Run(ctx context.Context, args []string, commands Commands) int {
	return run(ctx, decide(enter(currentHost(commands), args, os.Environ())), commands)
}

// runner carries out a plan. Its other fields are the results of steps.
type runner struct {
	plan
	commands Commands

	start    *pod.Start // nil outside the Helm chart
	setup    *imageconfig.Setup
	loader   config.Loader
	handover *imageconfig.Handover
}

func run(ctx context.Context, p plan, commands Commands) int {
	r := &runner{plan: p, commands: commands}
	if err := r.env.install(); err != nil {
		return fail(1, err)
	}
	if err := r.takeSteps(ctx, p.steps); err != nil {
		return fail(1, err)
	}
	status := r.runProgram(imageconfig.WithHandover(config.WithLoader(ctx, r.loader), r.handover))
	if err := r.takeSteps(ctx, p.finally); err != nil {
		return fail(max(status, 1), err)
	}
	return status
}

func fail(status int, err error) int {
	output.PrintError(os.Stderr, config.ExplainPermission(err))
	return status
}

func (r *runner) runProgram(ctx context.Context) int {
	args := r.args[1:]
	switch r.program {
	case troupeCommand:
		return r.commands.Run(ctx, args, os.Stdout, os.Stderr)
	case apacheScript:
		script := zkscript.Script{Name: r.args[0], Paths: r.paths(), InImage: r.inImage, Commands: r.commands, Out: os.Stdout, Errs: os.Stderr}
		return script.Run(ctx, args)
	case ownScript:
		return run(ctx, decide(r.invocation), r.commands)
	case usersProgram:
		return fail(127, r.execUsersProgram())
	case healthCheck:
		return healthcheck(ctx, r.paths().ServerConfig(), os.Stdout, os.Stderr)
	case printVariables:
		printExports(os.Stdout, r.scriptVariables())
	case preStopHook:
		return r.pod().PreStop(ctx)
	case helmHook:
		return r.pod().HelmHook(ctx, args)
	case helmTest:
		return r.pod().HelmTest(ctx, args)
	case restoreScript:
		return r.pod().RestoreScript(ctx, args)
	case continuousBackup:
		return r.pod().KeepBackingUp(ctx, args)
	case noProgram:
	}
	return 0
}

func (r *runner) pod() *pod.Pod {
	return &pod.Pod{Paths: r.paths(), Commands: r.commands, Out: os.Stdout, Errs: os.Stderr}
}

// execUsersProgram returns only if it fails.
func (r *runner) execUsersProgram() error {
	path, err := exec.LookPath(r.args[0])
	if err != nil {
		return err
	}
	return syscall.Exec(path, r.args, r.env.withAll(r.scriptVariables()).without(setUpVariable))
}

func (r *runner) scriptVariables() map[string]string {
	here, err := imageconfig.CurrentEnvironment(imageconfig.Request{ScriptLogDir: r.scriptLogDir}, r.env)
	if err != nil {
		return nil // the script runs anyway, and a start reports the error
	}
	return imageconfig.ScriptVariables(here)
}

// printExports prints the commands with which the image's shell gets the variables of the official image.
func printExports(out io.Writer, variables map[string]string) {
	for _, pair := range (environ{}).withAll(variables) {
		if quoted, err := syntax.Quote(pair, syntax.LangBash); err == nil { // it fails for a null byte, which no variable can hold
			fmt.Fprintln(out, "export", quoted)
		}
	}
}

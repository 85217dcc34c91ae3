package wrapped

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"

	"troupe/cmd/troupe/internal/wrapped/job"
)

// Run runs a command for a caller that is no wrapper, and returns the exit status that a shell would report. The command
// has a process group of its own, and gets none of the caller's signals. When ctx ends or the main process exits, all of
// the command's processes get SIGTERM, and SIGKILL after cmd.WaitDelay. They are also killed if the caller dies.
//
// Of cmd's other fields, Run uses Path, Args, Env and the standard streams, which must be files or nil.
func Run(ctx context.Context, cmd *exec.Cmd) (status int, err error) {
	supervisor := &exec.Cmd{Env: cmd.Env, Stdin: cmd.Stdin, Stdout: cmd.Stdout, Stderr: cmd.Stderr}
	socket, err := startSupervisor(supervisor)
	if err != nil {
		return 0, err
	}
	defer socket.Close()
	p := &Process{requests: json.NewEncoder(socket)}
	p.send(startRequest{Options: Options{Name: programName, Options: job.Options{Grace: job.Never}},
		Executable: []byte(cmd.Path), Args: toBytes(cmd.Args), OwnGroup: true})
	ctx, terminate := context.WithCancel(ctx)
	defer terminate()
	context.AfterFunc(ctx, func() { p.SetDeadline(job.Deadline{TerminateAt: Now(), KillAt: Now() + cmd.WaitDelay}) })

	last, err := readReports(json.NewDecoder(socket), terminate)
	switch ended := supervisor.Wait(); {
	case err != nil:
		return 0, fmt.Errorf("the supervisor process has ended (%v)", ended)
	case last.Result.StartError != 0:
		return 0, fmt.Errorf("start %s: %w", cmd.Path, last.Result.StartError)
	}
	return last.Result.Status(), nil
}

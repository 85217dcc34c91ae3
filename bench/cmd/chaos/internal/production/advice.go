package production

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"troupe/actors/data/datadir"
	"troupe/bench/chaos"
)

// advicePattern finds a command that a message tells the operator to run: on a line of its own, or quoted after "run".
var advicePattern = regexp.MustCompile(`(?m)^  (troupe .*)$|[Rr]un '(troupe [^']*)'`)

// AdvisedCommand returns the first command that an output advises, or "". It skips advice to look at a status.
func AdvisedCommand(output string) string {
	for _, match := range advicePattern.FindAllStringSubmatch(output, -1) {
		if line := match[1] + match[2]; line != "troupe status" {
			return line
		}
	}
	return ""
}

// AdviceArgs returns the arguments for deployment.run of the command that an output advises. A shell splits them, so that
// wrong quoting shows.
func (r *Run) AdviceArgs(ctx context.Context, output string) ([]string, error) {
	line := AdvisedCommand(output)
	if line == "" {
		return nil, Violated(CheckAdvice, "the operator is not told what to run: %.1000s", output)
	}
	words, err := exec.CommandContext(ctx, "sh", "-c", `printf '%s\0' `+line).Output()
	if err != nil {
		return nil, Violated(CheckAdvice, "a shell does not accept the advice %q: %v", line, err)
	}
	r.AdviceFollowed.Add(1)
	args := strings.Split(strings.TrimSuffix(string(words), "\x00"), "\x00")
	args[0] = "TROUPE_CONFIG=zoo.cfg" // in place of the binary; advice leaves it to the operator to select the server
	return args, nil
}

// followAdvice runs the command that an output advises.
func (r *Run) followAdvice(ctx context.Context, machine int, output string) error {
	args, err := r.AdviceArgs(ctx, output)
	if err != nil {
		return err
	}
	_, err = r.Command(ctx, machine, args...)
	return err
}

// checkStatus waits until "troupe status" shows no problem on any server. It follows the advice that it gets meanwhile.
func (r *Run) checkStatus(ctx context.Context) error {
	for machine := range r.Servers {
		if err := r.Eventually(ctx, func(ctx context.Context) error { return r.attendTo(ctx, machine) }); err != nil {
			return Violated(CheckAdvice, "server.%d still has a problem, although all faults have ended: %v", machine+1, err)
		}
	}
	r.Report.Checked[CheckAdvice]++
	return nil
}

// attendTo returns an error if "troupe status" shows a problem, after it has followed the advice, if there is any.
func (r *Run) attendTo(ctx context.Context, machine int) error {
	output, err := r.RunOnTerminal(ctx, machine, "status", "zoo.cfg")
	if err == nil && strings.Contains(output, "Warning:") {
		err = fmt.Errorf("troupe status warns: %s", output)
	}
	if err != nil && AdvisedCommand(output) != "" {
		return errors.Join(err, r.followAdvice(ctx, machine, output))
	}
	return err
}

// retryStart is the StartRetrier of an operator. It follows the advice of a server that refuses to start, and waits for a
// command that holds the server's files. Any other failure stands.
func (r *Run) retryStart(ctx context.Context, failure error, which []int) error {
	isLocked := strings.Contains(failure.Error(), datadir.ErrAlreadyRunning.Error())
	if !isLocked && AdvisedCommand(failure.Error()) == "" {
		return failure
	}
	return chaos.RetryEvery(ctx, 500*time.Millisecond, func() (err error) {
		for _, machine := range which {
			if !r.Servers[machine].Running() {
				err = errors.Join(err, r.attendTo(ctx, machine))
			}
		}
		if startErr := r.Start(ctx, which...); startErr != nil {
			return errors.Join(startErr, err)
		}
		return nil
	})
}

package localensemble

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"troupe/actors/admin/faultsocket"
	"troupe/actors/config"
	"troupe/actors/state"
	"troupe/actors/supervise"
	"troupe/actors/sys/shellword"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

const (
	leaderTimeout   = 10 * time.Second // how long Crash waits for an election
	recoveryTimeout = 30 * time.Second // how long Crash waits until the server serves again
	// unsupervisedKind is the actor that contains its own panics, so that no supervisor would act.
	unsupervisedKind = "quorum"
)

// CrashOptions are the options of Crash.
type CrashOptions struct {
	Dir    string // that of the running ensemble
	Member int    // a server id; 0 selects the leader
	Kind   string
}

// CrashResult is the output of 'troupe ensemble crash --json'.
type CrashResult struct {
	Server  int                `json:"server"`
	Exited  bool               `json:"exited"`
	Failure *supervise.Failure `json:"failure,omitempty"`
}

// Crash makes the actors of one kind panic in a server that Run has started, and reports how that server recovers.
func Crash(ctx context.Context, o CrashOptions, out io.Writer) (r CrashResult, err error) {
	victim, err := findVictim(ctx, o)
	if err != nil {
		return r, err
	}
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	if err := victim.checkCrashable(ctx, o.Kind); err != nil {
		return r, err
	}
	outcome, err := faultsocket.Crash(ctx, victim.dir, o.Kind, faultsocket.Outcome.IsRecovered)
	if err != nil {
		return r, fmt.Errorf("%s: %w", victim.name(), err)
	}
	if outcome.Failure == nil && !outcome.Exited {
		return r, fmt.Errorf("%s: %v", victim.name(), outcome)
	}
	fmt.Fprintf(out, "%s: %v\n", victim.name(), outcome)
	r = CrashResult{Server: victim.id, Exited: outcome.Exited, Failure: outcome.Failure}
	switch {
	case outcome.Exited:
		fmt.Fprintln(out, victim.restartAdvice())
		return r, nil
	case !outcome.IsRecovered():
		return r, output.Errorf(output.Unavailable, "%s does not serve again after %v; for the reason, run: troupe status %s",
			victim.name(), recoveryTimeout, shellword.Quote(victim.config()))
	case *outcome.Failure.RecoverySeconds > 0:
		fmt.Fprintf(out, "%s served again after %.0f ms\n", victim.name(), *outcome.Failure.RecoverySeconds*1000)
	}
	fmt.Fprintf(out, "To see its actors: troupe actors %s\n", shellword.Quote(victim.config()))
	return r, nil
}

func findVictim(ctx context.Context, o CrashOptions) (member, error) {
	all, err := membersIn(o.Dir)
	switch {
	case err != nil:
		return member{}, err
	case !slices.ContainsFunc(all, member.holdsDataDir):
		return member{}, output.Errorf(output.NotRunning, "no local ensemble runs in %s: start one with 'troupe ensemble', or give its --dir", o.Dir)
	case o.Member < 0 || o.Member > len(all):
		return member{}, output.Usagef("--member is %d; want a server id from 1 to %d", o.Member, len(all))
	case o.Member > 0:
		return all[o.Member-1], nil
	}
	return awaitLeader(ctx, all)
}

// membersIn returns the servers that have a zoo.cfg in an ensemble's directory. Of their ports, only the client port is set.
func membersIn(dir string) (all []member, err error) {
	for id := 1; ; id++ {
		m := member{id: id, dir: serverDir(dir, id)}
		if _, err := os.Stat(m.config()); errors.Is(err, fs.ErrNotExist) {
			return all, nil
		}
		cfg, err := config.LoadPartial(m.config())
		if err != nil {
			return nil, err
		}
		m.client = cfg.ClientPort
		all = append(all, m)
	}
}

func awaitLeader(ctx context.Context, all []member) (member, error) {
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	for {
		if i := slices.IndexFunc(pollRoles(ctx, all), state.Role.Leads); i >= 0 {
			return all[i], nil
		}
		select {
		case <-ctx.Done():
			return member{}, output.Errorf(output.Unavailable, "the local ensemble has no leader: select a server with --member")
		case <-time.After(pollInterval):
		}
	}
}

// checkCrashable returns an error unless the server takes faults, and runs a supervised actor of a kind.
func (m member) checkCrashable(ctx context.Context, kind string) error {
	view, err := faultsocket.View(ctx, m.dir)
	switch {
	case errors.Is(err, faultsocket.ErrNoServer) && m.holdsDataDir():
		return output.Errorf(output.PreconditionFailed,
			"%s accepts no faults, because 'troupe ensemble' has not started its process: select another --member, or restart the ensemble", m.name())
	case errors.Is(err, faultsocket.ErrNoServer):
		return output.Errorf(output.NotRunning, "%s is not running", m.name())
	case err != nil:
		return fmt.Errorf("%s: %w", m.name(), err)
	}
	kinds := slices.DeleteFunc(view.Kinds(), func(kind string) bool { return kind == unsupervisedKind })
	if !slices.Contains(kinds, kind) {
		return output.Usagef("%s has no supervised actor %q at present; want one of %s", m.name(), kind, strings.Join(kinds, ", "))
	}
	return nil
}

package production

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"troupe/bench/chaos"
	"troupe/bench/checks"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/cmd/chaos/internal/recipes"
	"troupe/bench/internal/history"
	"troupe/bench/tests/library"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

// segment is a part of a run with clients of its own. At its end, their history is checked and dropped, so the harness
// needs no more memory and disk for hours than for minutes. The servers keep running.
type segment struct {
	requests   *history.Workload
	recipes    *recipes.Workload
	libraries  []*library.Client
	leaders    *chaos.LeaderPoller
	firstEvent int // the index of its first fault in the run's report

	stop       context.CancelFunc
	background sync.WaitGroup
	ledgerErr  chan error // gets the error with which the ledger has given up
}

// EnsureSegment starts the clients, unless they run.
func (r *Run) EnsureSegment(ctx context.Context) error {
	if r.segment != nil {
		return nil
	}
	if _, err := r.AwaitHealthy(ctx); err != nil {
		return err
	}
	if err := r.rotateLogs(); err != nil {
		return err
	}
	s := &segment{firstEvent: len(r.Report.Events), ledgerErr: make(chan error, 1)}
	if err := r.startRecipes(ctx, s); err != nil {
		return err
	}
	o := r.Options
	var connectTimeout time.Duration
	if o.Profile.TLSPortOnly || o.Profile.RequireClientAuth {
		// On a busy machine, clients that abandon their handshakes and retry would take the CPU time that the handshakes need.
		connectTimeout = 2 * time.Second
	}
	err := r.WithSession(ctx, func(attempt context.Context, conn *client.Conn) (err error) {
		if err := errors.Join(operator.DeleteSubtree(attempt, conn, history.QuotaRoot+history.Root), operator.DeleteSubtree(attempt, conn, history.Root)); err != nil {
			return err
		}
		s.requests, err = history.Start(ctx, r.Addrs(0), history.Options{Seed: o.Seed + uint64(s.firstEvent), Sessions: o.Sessions,
			OpInterval: o.OpInterval, Duration: stepsPerSegment * 10 * time.Second, UseTTLAndContainers: o.ChecksExpiry(),
			LinearizableReads: o.LinearizableReads, ConnectTimeout: connectTimeout, SyncBeforeJournalList: o.PreviousBinary != ""})
		return err
	})
	if err != nil {
		return errors.Join(err, s.stopRecipes(ctx))
	}
	running, stop := context.WithCancel(ctx)
	s.stop = stop
	s.leaders = &chaos.LeaderPoller{StartedAt: s.requests.StartTime, Addrs: r.Addrs(0), Interval: 5 * chaos.LeaderPollInterval}
	s.background.Go(func() { s.leaders.Watch(running) })
	s.background.Go(func() {
		s.ledgerErr <- r.Ledger.write(running, r.Ensemble)
		close(s.ledgerErr)
	})
	r.segment = s
	if err := r.startLibraries(s); err != nil {
		return err
	}
	return r.AwaitClients(ctx)
}

func (r *Run) startRecipes(ctx context.Context, s *segment) error {
	c, err := recipe.Connect(ctx, strings.Join(r.Addrs(0), ","))
	if err != nil {
		return err
	}
	op := &recipes.Operator{Client: c}
	err = r.Eventually(ctx, op.ChangeConfig)
	if err == nil {
		s.recipes, err = recipes.Start(ctx, r.Options.Options, r.Options.Recipes, r.Ensemble, op)
	}
	if err != nil {
		operator.CloseSession(ctx, c)
	}
	return err
}

func (s *segment) stopRecipes(ctx context.Context) error {
	operator.CloseSession(ctx, s.recipes.Operator.Client)
	return s.recipes.Close()
}

// AwaitClients waits until the lock is granted, the mirrors have a new value, and the ledger and the libraries have written.
func (r *Run) AwaitClients(ctx context.Context) error {
	s := r.segment
	began := time.Now()
	libraryRounds := s.libraryRounds()
	s.recipes.Unpin()
	if err := r.Eventually(ctx, s.recipes.Operator.ChangeConfig); err != nil {
		return fmt.Errorf("change the mirrored znode: %w", err)
	}
	if !s.recipes.AwaitRecovery(ctx, "the last step") {
		return s.takeRecipeViolations()
	}
	var ledgerErr error
	err := r.Eventually(ctx, func(context.Context) error {
		select {
		case ledgerErr = <-s.ledgerErr:
		default:
			if r.Ledger.Latest().At.Before(began) {
				return errors.New("the ledger's writes do not resume")
			}
		}
		return nil
	})
	if err := errors.Join(ledgerErr, err); err != nil {
		return err
	}
	return r.awaitLibraries(ctx, libraryRounds)
}

func (s *segment) takeRecipeViolations() (err error) {
	s.recipes.WithLock(func() {
		for _, v := range s.recipes.Violations {
			err = errors.Join(err, Violated(v.CheckName, "%s", v.Description))
		}
		s.recipes.Violations = nil
	})
	return err
}

// endSegment stops the clients, checks their history, and saves it in place of the previous segment's. After a failure,
// servers may be down, so their trees are not read.
func (r *Run) endSegment(ctx context.Context, failure error) error {
	s := r.segment
	if s == nil {
		return nil
	}
	r.segment = nil
	s.stop()
	err := errors.Join(s.stopLibraries(failure), s.stopRecipes(ctx))
	ops, stopErr := s.requests.Stop()
	s.background.Wait()
	if ctx.Err() != nil { // an interrupted run has no verdict, and the checks may take long
		return errors.Join(err, context.Cause(ctx))
	}
	evidence := &checks.RunRecord{Ops: ops, LeaderObservations: s.leaders.Observations(), RecoveryErr: cmp.Or(failure, stopErr),
		LocalSessions: r.Options.Profile.LocalSessions}
	offset := s.requests.StartTime.Sub(r.Began)
	var faults []chaos.FaultEvent
	for _, f := range r.Report.Events[s.firstEvent:] {
		f.InjectedAt = max(0, f.InjectedAt-offset)
		f.RepairedAt -= offset
		f.RecoveredAt -= offset
		faults = append(faults, f)
		evidence.Outages = append(evidence.Outages, checks.Outage{Start: f.InjectedAt, End: f.RecoveredAt})
	}
	if evidence.RecoveryErr == nil {
		readSessions := chaos.ListSessions
		if r.Options.Profile.Grants {
			readSessions = chaos.CountSessions
		}
		evidence.RecoveryErr = r.withAllWords(ctx, func() error { // the session lists need dump
			return r.Eventually(ctx, func(ctx context.Context) error { return chaos.CollectTrees(ctx, evidence, r.Addrs(0), readSessions) })
		})
	}
	checked := chaos.NewReport(r.Options.Options, faults, nil, evidence)
	for _, v := range checked.Violations {
		if isRecorded := failure != nil && v.CheckName == chaos.CheckReturns; !isRecorded {
			r.Report.Violations = append(r.Report.Violations, v.Shifted(offset))
		}
	}
	r.Report.countSegment(checked, s.recipes.Grants)
	checked.FillHeader(ctx, r.Options.Options, time.Since(r.Began))
	dir := r.sharedFile("last-segment")
	return errors.Join(err, <-s.ledgerErr, s.takeRecipeViolations(), os.RemoveAll(dir), os.Mkdir(dir, 0o755), checked.Save(dir))
}

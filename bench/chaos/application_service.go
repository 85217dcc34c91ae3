package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"troupe/bench/checks"
	"troupe/bench/internal/application"
	"troupe/bench/internal/service"
	"troupe/wire"
	"troupe/wire/ctxtime"
)

const (
	checkRegisters = "app-registers"
	checkWatches   = "app-watches"
	checkNoOrphan  = "app-no-orphan"

	// comparisonInterval is the time between two comparisons while a service recovers. Each asks the leader for a dump.
	comparisonInterval = 500 * time.Millisecond
	// maxDoubts is how many of a service's doubts are reported for each check.
	maxDoubts = 10
	// restartLoop runs the command that follows it again whenever that exits.
	restartLoop = `sh -c 'while :; do "$@"; sleep 1; done' sh`
)

// serviceChecks take the place of checkSucceeds with --service.
var serviceChecks = []checks.Check{
	{Name: checkSucceeds, Summary: "the service runs until it is stopped",
		Guarantee: "the service does not exit before it gets SIGTERM"},
	{Name: checkRegisters, Summary: "the service's ephemeral znodes come back",
		Guarantee: "the ephemeral znodes that were steady before the first fault are back within --grace after each fault"},
	{Name: checkWatches, Summary: "the service's watches come back",
		Guarantee: "the watches that were steady before the first fault are back within --grace after each fault"},
	{Name: checkNoOrphan, Summary: "the service leaves no orphaned znode",
		Guarantee: "no session keeps an ephemeral znode that it has lost track of for longer than --grace"},
}

var checkOfFinding = map[service.Kind]string{
	service.LostRegistration: checkRegisters,
	service.LostWatch:        checkWatches,
	service.Orphan:           checkNoOrphan,
	service.LostSession:      checkConnects,
}

// errNotRecovered ends the faults. It is no failure of the ensemble.
var errNotRecovered = errors.New("the service has not recovered")

// ServiceResult is how a service compares with its own state before the first fault.
type ServiceResult struct {
	Steady    service.Holdings  `json:"steady"`
	Failures  []service.Finding `json:"failures,omitempty"`
	Doubts    []service.Finding `json:"doubts,omitempty"`
	CheckedAt time.Duration     `json:"checkedAt,omitempty"` // 0 if the run ended before the last comparison
	IsStrict  bool              `json:"strict,omitempty"`    // a doubt fails the run
}

// blamed returns the findings that fail the run.
func (s *ServiceResult) blamed() []service.Finding {
	switch {
	case s == nil, s.CheckedAt == 0 && len(s.Failures) == 0:
		return nil
	case s.IsStrict && len(s.Failures) == 0:
		return s.Doubts
	}
	return s.Failures
}

// timeOf returns when a finding has failed the run. The faults go on after a doubt, and the later ones have not caused it.
func (s *ServiceResult) timeOf(f service.Finding) time.Duration { return cmp.Or(f.At, s.CheckedAt) }

// markDoubts changes the result of each check that would hold but for a doubt.
func (s *ServiceResult) markDoubts(results []CheckResult) {
	for i, c := range results {
		isInDoubt := slices.ContainsFunc(s.Doubts, func(f service.Finding) bool { return checkOfFinding[f.About] == c.Name })
		if isInDoubt && c.Result == ResultHolds {
			results[i].Checked = false
			results[i].Result = resultInDoubt
		}
	}
}

func (s *ServiceResult) hasFailed() bool { return s != nil && len(s.Failures) > 0 }

func (s *ServiceResult) describeSteady() string {
	return fmt.Sprintf("%s, %s and %s", Plural(s.Steady.Sessions, "session"), Plural(len(s.Steady.Ephemerals), "ephemeral znode"),
		Plural(len(s.Steady.Watches), "watched path"))
}

func (s *ServiceResult) notes() []string {
	list := func(paths []string) string {
		const maxPaths = 12
		if len(paths) > maxPaths {
			paths = append(slices.Clip(paths[:maxPaths]), fmt.Sprintf("and %d more", len(paths)-maxPaths))
		}
		return application.Printable(fmt.Sprintf("%.1000s", cmp.Or(strings.Join(paths, ", "), "none")))
	}
	notes := []string{"Steady ephemeral znodes: " + list(s.Steady.Ephemerals), "Steady watches: " + list(s.Steady.Watches)}
	for _, doubt := range s.Doubts {
		notes = append(notes, "In doubt: "+doubt.Text)
	}
	return notes
}

func (s *ServiceResult) whySkipped(check string) string {
	switch {
	case check != checkRegisters && check != checkWatches && check != checkNoOrphan:
		return ""
	case s.CheckedAt == 0:
		return "the service ended first"
	case check == checkRegisters && len(s.Steady.Ephemerals) == 0:
		return "it had no steady ephemeral znode"
	case check == checkWatches && len(s.Steady.Watches) == 0:
		return "it had no steady watch"
	}
	return ""
}

// testService is test for a service that has a session.
func (a *applicationRun) testService() (reason string) {
	a.failure = a.takeBaseline()
	if a.failure == nil {
		a.failure = a.injectFaults()
	}
	if a.failure == nil {
		_ = ctxtime.Sleep(a.running, longestCalm) // as after the other faults
		a.failure = a.awaitService(a.running)
	}
	if errors.Is(a.failure, errNotRecovered) {
		a.failure = nil
	}
	if a.failure != nil {
		return "the ensemble has failed"
	}
	if a.running.Err() == nil {
		a.result.Service.CheckedAt = a.elapsed()
	}
	if a.result.Service.hasFailed() {
		return errNotRecovered.Error()
	}
	return "the faults have ended"
}

func (a *applicationRun) takeBaseline() error {
	if err := a.announce("waiting until the service is steady"); err != nil {
		return err
	}
	timeout := a.options.RecoveryTimeout
	if pollUntil(a.running, timeout+service.SteadyTime, a.tracker.HasLastingSession) {
		pollUntil(a.running, timeout, func() bool { return a.tracker.HasStarted(timeout / 2) })
	}
	if err := a.reconcile(); err != nil || a.running.Err() != nil {
		return err
	}
	s := a.result.Service
	s.setBaseline(a.tracker.TakeBaseline())
	if len(s.Doubts) > 0 {
		return a.announce("in doubt: %s", s.Doubts[0].Text)
	}
	return a.announce("the service is steady, with %s", s.describeSteady())
}

// setBaseline doubts a service that has nothing to lose.
func (s *ServiceResult) setBaseline(steady service.Holdings) {
	s.Steady = steady
	if len(steady.Ephemerals)+len(steady.Watches) > 0 {
		return
	}
	text := "the service had no steady ephemeral znode or watch to compare"
	if steady.Sessions == 0 {
		text += fmt.Sprintf(", and no session that lasted %v within --patience", service.SteadyTime)
	}
	s.record([]service.Finding{{Kind: service.Doubt, About: service.LostRegistration, Text: text}})
}

func (a *applicationRun) reconcile() error {
	requestedAt := a.elapsed()
	live, err := a.liveSessions()
	if err != nil {
		return err
	}
	owners := make(map[string]wire.SessionID)
	for _, s := range live {
		for _, path := range s.ephemerals {
			owners[path] = s.ID
		}
	}
	a.tracker.Reconcile(owners, requestedAt)
	return nil
}

// awaitService waits until the service has recovered, or returns errNotRecovered. It follows every fault, because
// the next expiry would delete an orphan, and make the service register again.
func (a *applicationRun) awaitService(faultCtx context.Context) error {
	limit := max(a.options.Grace, service.SteadyTime)
	recovery := a.tracker.NewRecovery(limit)
	began := time.Now()
	isAnnounced := false
	for ; faultCtx.Err() == nil; _ = ctxtime.Sleep(faultCtx, comparisonInterval) {
		if err := a.reconcile(); err != nil || faultCtx.Err() != nil {
			return err
		}
		found, isOver := recovery.Poll()
		first := slices.IndexFunc(found, service.Finding.IsFailure)
		switch {
		case isOver && first < 0:
			a.result.Service.record(found)
			return nil
		case isOver:
			a.result.Service.record(found)
			return errNotRecovered
		case len(found) > 0 && time.Since(began) >= timeToNotice && !isAnnounced:
			isAnnounced = true
			if err := a.announce("the service has %v to recover (--grace): %s", limit, found[max(first, 0)].Text); err != nil {
				return err
			}
		}
	}
	return nil
}

// record adds to the earlier findings. A doubt stays even if a later fault ends it, as an expiry ends a stalled election.
func (s *ServiceResult) record(found []service.Finding) {
	for _, f := range found {
		ofCheck := slices.DeleteFunc(slices.Clone(s.Doubts), func(other service.Finding) bool { return other.About != f.About })
		isKnown := slices.ContainsFunc(ofCheck, func(other service.Finding) bool { return other.Text == f.Text })
		if f.IsFailure() {
			s.Failures = append(s.Failures, f)
		} else if !isKnown && len(ofCheck) < maxDoubts {
			s.Doubts = append(s.Doubts, f)
		}
	}
}

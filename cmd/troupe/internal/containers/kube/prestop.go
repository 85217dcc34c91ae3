package kube

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"troupe/cluster/health"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/ctxtime"
)

const (
	// settleTime is the delay before the preStop hook's first decision. Deletion timestamps have a resolution of one
	// second, so after this delay every pod that is to stop before this one is visible as terminating.
	settleTime = 1200 * time.Millisecond
	// electionTimeout is how long the absence of a leader counts as an election in progress rather than an outage.
	electionTimeout = 15 * time.Second
	// apiOutageTimeout is how long the hook waits for a failing API, which alone knows of a scale-down and of other
	// terminating pods, before it decides by the ensemble's health.
	apiOutageTimeout = 20 * time.Second
	// revocationTimeout is how long the API must refuse a pod that it used to serve before that counts as an
	// uninstallation. A restarting API server refuses requests for a moment, too.
	revocationTimeout = 15 * time.Second
)

// preStopAction is what a terminating server does next.
type preStopAction string

const (
	stop           preStopAction = "stopping"
	actionWait     preStopAction = "waiting"                 // keep running, because the quorum needs this server
	actionLeave    preStopAction = "leaving the ensemble"    // hand over the vote by a reconfiguration, then stop
	actionTransfer preStopAction = "transferring leadership" // transfer leadership, then decide again as a follower
)

// termination is the state of the StatefulSet and the ensemble from which a terminating server decides its next action.
type termination struct {
	self string
	set  *StatefulSet // as last read; nil if it never was
	// pods has the StatefulSet's pods by name. A pod that does not exist is nil, and one that cannot be read has no entry.
	pods             map[string]*pod
	health           *health.Report // nil if the server does not answer
	leaderlessFor    time.Duration  // time since a leader was last seen
	halfGraceElapsed bool           // half of the grace period has passed
	rollback         bool           // the pod is terminating because of a Helm rollback
	transferred      bool           // a leadership transfer was attempted
	awaitingAPI      bool           // the API has been failing for less than apiOutageTimeout
	uninstalled      bool           // the StatefulSet is gone, or the pod's access to it was revoked
}

// decide returns the next action and its reason.
//
// A PodDisruptionBudget does not restrain a rolling update, and the StatefulSet controller deletes a pod even while one
// with a lower ordinal is down. So only this function protects the quorum.
//
// Invariant: a voter stops only if the voters that stay are a quorum, or if the operator stops the whole ensemble.
func (t termination) decide() (preStopAction, string) {
	own := t.pods[t.self]
	switch {
	case t.uninstalled || t.set != nil && (t.set.Metadata.terminating() || t.set.Spec.Replicas == 0):
		return stop, "the whole StatefulSet is stopping"
	case t.health == nil:
		return stop, "the server does not answer"
	}
	self, member := t.health.Member(t.health.ReportedBy)
	switch {
	case !member:
		return stop, "the server is not a member"
	case t.awaitingAPI:
		return actionWait, "the Kubernetes API is unavailable"
	case t.scaledAway(t.self):
		return actionLeave, "the StatefulSet was scaled down"
	case own != nil && !own.Metadata.terminating():
		return stop, "only the container is restarting"
	case !t.rollback && t.allTerminating():
		return stop, "all pods were deleted"
	}
	voters, standbys := t.remainingVoters()
	safe := t.canElectAmong(voters)
	switch {
	case !self.Voter:
		return stop, "the server does not vote"
	case t.health.Voters == 1 && (len(t.health.Members) == 1 || t.set != nil && t.set.Spec.Replicas == 1):
		return stop, "it is the only server"
	case t.health.Status == health.Unavailable && t.leaderlessFor < electionTimeout:
		return actionWait, "there is no leader"
	case t.health.Status == health.Unavailable:
		return stop, "the server is not part of a quorum"
	case safe && self.Leader && !t.transferred:
		// The followers may not reach each other while a DNS cache has
		// a restarted pod's old address. So transfer leadership before stopping: the next leader's report
		// reveals such a problem.
		return actionTransfer, "the server is the leader"
	case safe:
		return stop, "the other voters are a quorum"
	case t.health.Voters == 1 && standbys > 0:
		return actionLeave, "it is the only voter"
	case t.halfGraceElapsed && len(voters)+standbys > 1:
		return actionLeave, "the other voters are still not a quorum"
	case t.halfGraceElapsed: // a single voter would acknowledge writes that are on one disk
		return actionWait, "the ensemble will be unavailable when the grace period ends, until this pod has restarted: bring the other voters back"
	case len(voters) > t.health.Voters/2:
		return actionWait, "the other voters are not connected to each other"
	}
	return actionWait, fmt.Sprintf("only %d of %d voters would remain", len(voters), t.health.Voters)
}

// canElectAmong reports whether some voters could elect a leader once all other servers have stopped.
func (t termination) canElectAmong(remaining []health.Member) bool {
	voters := t.health.VoterIDs()
	stopping := slices.DeleteFunc(slices.Clone(voters), func(id wire.ServerID) bool {
		return slices.ContainsFunc(remaining, func(m health.Member) bool { return m.ID == id })
	})
	return t.health.Electorate().Without(stopping...).CanElect(voters, quorum.Majority{Voters: voters})
}

// scaledAway reports whether a pod belongs to the StatefulSet, and lies outside its current range of ordinals.
func (t termination) scaledAway(pod string) bool { return t.set != nil && t.set.scaledAway(pod) }

func (t termination) allTerminating() bool {
	return t.set != nil && !slices.ContainsFunc(t.set.podNames(), func(name string) bool {
		p, known := t.pods[name]
		return !known || p == nil || !p.Metadata.terminating()
	})
}

// remainingVoters returns the other voters that are serving and will not stop before this server, and the number of such
// observers.
func (t termination) remainingVoters() (voters []health.Member, standbys int) {
	for _, m := range t.health.Members {
		switch {
		case m.ID == t.health.ReportedBy || m.State != health.Serving || !t.outlivesThisPod(m.Host):
		case m.Voter:
			voters = append(voters, m)
		default:
			standbys++
		}
	}
	return voters, standbys
}

// successor picks the next leader: of the voters that keep running, the one with the highest ordinal, because a rolling
// update replaces that pod first.
func (t termination) successor() wire.ServerID {
	ordinal := func(m health.Member) int {
		_, ordinal, _ := splitPodName(m.Host)
		return ordinal
	}
	voters, _ := t.remainingVoters()
	return slices.MaxFunc(voters, func(a, b health.Member) int { return ordinal(a) - ordinal(b) }).ID
}

// outlivesThisPod reports whether the pod of a host outlives this one. Terminating pods stop in the order of their deletion, and within one
// second from the highest ordinal down.
func (t termination) outlivesThisPod(host string) bool {
	name, _, _ := strings.Cut(host, ".")
	if t.scaledAway(name) {
		return false
	}
	other, known := t.pods[name]
	own := t.pods[t.self]
	switch {
	case !known:
		return true
	case other == nil:
		return false
	case !other.Metadata.terminating():
		return other.ready() // also require readiness: the leader's health report may describe an earlier pod of the same name
	case own == nil:
		return false
	}
	_, ordinal, _ := splitPodName(name)
	_, ownOrdinal, _ := splitPodName(t.self)
	return cmp.Or(own.Metadata.deletedAt().Compare(other.Metadata.deletedAt()), ordinal-ownOrdinal) < 0
}

// PreStopServer is the server in the terminating pod.
type PreStopServer struct {
	Hostname           string
	GracePeriod        time.Duration // the pod's terminationGracePeriodSeconds, in case the API cannot tell
	HadAPIAccess       bool          // the pod could read its StatefulSet when it started
	Health             func(context.Context) (*health.Report, error)
	LeaveEnsemble      func(context.Context) error
	TransferLeadership func(to wire.ServerID) // transfers leadership to the given server; a failure is only logged
	Log                io.Writer
}

// health returns the server's health report, or nil if several attempts fail. A single timeout must not stop a voter
// that the quorum needs.
func (s PreStopServer) health(ctx context.Context) *health.Report {
	for range maxAttempts {
		if report, err := s.Health(ctx); err == nil {
			return report
		} else if ctxtime.Sleep(ctx, pollInterval/2) != nil {
			break
		}
	}
	return nil
}

// PreStop implements the pod's preStop hook. It blocks until the server can be stopped safely. No failure of the API
// ends the wait. The client is nil if the pod has no service account token.
func PreStop(ctx context.Context, c *Client, s PreStopServer) error {
	name, _, ok := splitPodName(s.Hostname)
	if !ok {
		return fmt.Errorf("the host name %s is not a StatefulSet pod name: want NAME-ORDINAL, as in troupe-0", s.Hostname)
	}
	t := termination{}
	t.self, _, _ = strings.Cut(s.Hostname, ".")
	began, logged := time.Now(), ""
	sawLeader, api := began, apiStatus{hadAccess: s.HadAPIAccess, lastSuccess: began}
	for {
		settled := time.Since(began) >= settleTime
		if c != nil {
			err := c.observe(ctx, name, &t)
			if err != nil && api.err == nil {
				fmt.Fprintln(s.Log, "troupe: preStop: warning:", err)
			}
			api.record(err)
		}
		t.health = s.health(ctx)
		if t.health != nil && t.health.Status != health.Unavailable {
			sawLeader = time.Now()
		}
		grace := t.gracePeriod(s.GracePeriod)
		t.leaderlessFor, t.halfGraceElapsed = time.Since(sawLeader), time.Since(began) > grace/2
		t.uninstalled, t.awaitingAPI = api.uninstalled(), api.mayRecover() && time.Since(began) < grace/4
		pause := settleTime - time.Since(began)
		if settled {
			next, why := t.decide()
			if line := string(next) + ": " + why; line != logged {
				fmt.Fprintln(s.Log, "troupe: preStop:", line)
				logged = line
			}
			switch next {
			case stop:
				return nil
			case actionTransfer:
				s.TransferLeadership(t.successor())
				t.transferred, sawLeader = true, time.Now()
			case actionLeave:
				ctx, cancel := context.WithDeadline(ctx, began.Add(grace*9/10))
				defer cancel()
				return s.LeaveEnsemble(ctx)
			}
			pause = pollInterval
		}
		if err := ctxtime.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// gracePeriod returns the time after which Kubernetes kills the terminating pod.
func (t termination) gracePeriod(fallback time.Duration) time.Duration {
	if own := t.pods[t.self]; own != nil && own.Metadata.terminating() {
		return time.Duration(own.Metadata.DeletionGracePeriodSeconds) * time.Second
	}
	if t.set != nil {
		return cmp.Or(time.Duration(t.set.Spec.Template.Spec.TerminationGracePeriodSeconds)*time.Second, fallback)
	}
	return fallback
}

// apiStatus tracks the results of the hook's calls to the Kubernetes API.
type apiStatus struct {
	err          error // of the last call
	hadAccess    bool
	lastSuccess  time.Time
	refusedSince time.Time // zero unless the last call was refused
}

func (a *apiStatus) record(err error) {
	a.err = err
	switch {
	case err == nil:
		a.hadAccess, a.lastSuccess, a.refusedSince = true, time.Now(), time.Time{}
	case !isAccessDenied(err):
		a.refusedSince = time.Time{}
	case a.refusedSince.IsZero():
		a.refusedSince = time.Now()
	}
}

// uninstalled reports whether the release was removed. Helm deletes the pods' Role together with the StatefulSet.
func (a *apiStatus) uninstalled() bool {
	return statusOf(a.err) == http.StatusNotFound || a.hadAccess && isAccessDenied(a.err) && time.Since(a.refusedSince) > revocationTimeout
}

// mayRecover reports whether the API is failing, and still worth waiting for.
func (a *apiStatus) mayRecover() bool {
	return a.err != nil && (a.hadAccess || !isAccessDenied(a.err)) && time.Since(a.lastSuccess) < apiOutageTimeout
}

// observe reads the StatefulSet and its pods. It undoes the scale-down that a Helm rollback causes.
func (c *Client) observe(ctx context.Context, name string, t *termination) error {
	ctx, cancel := context.WithTimeout(ctx, 2*requestTimeout)
	defer cancel()
	// If this call fails, the health report is newer than what is known of a pod, except that the pod is about to stop.
	maps.DeleteFunc(t.pods, func(_ string, p *pod) bool { return p == nil || !p.Metadata.terminating() })
	set, err := c.StatefulSet(ctx, name)
	if err != nil {
		return err
	}
	if keep, rollingBack := set.rollingBack(); rollingBack {
		t.rollback = true
		if set.Spec.Replicas != keep && c.scale(ctx, name, keep) == nil { // if scaling fails here, the post-rollback Helm hook restores the replica count
			set.Spec.Replicas = keep
		}
	}
	t.set = set
	pods := map[string]*pod{}
	for _, name := range set.podNames() {
		p, err := c.pod(ctx, name)
		if IsTransient(err) {
			return err
		} else if err == nil { // for a pod that the Role does not list, rely on the ensemble's health report
			pods[name] = p
		}
	}
	t.pods = pods
	return nil
}

package members

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/ensemble/logreplay"
	"troupe/actors/ensemble/peerrpc"
	"troupe/actors/ensemble/reason"
	"troupe/cluster/bootstrap"
	"troupe/cluster/health"
	"troupe/cluster/node"
	"troupe/persistence/metadata"
	"troupe/wire/peermsg"
)

// A self-managed server that is not a member yet discovers the other servers, and either bootstraps an ensemble with
// them or joins theirs. This file does the I/O; package bootstrap decides.

// ErrRestartAsMember ends a Bootstrap once the server has persisted its new id and membership. The server must restart with
// them.
var ErrRestartAsMember = errors.New("this server has joined an ensemble")

// bootstrapRun is the state of a server while it bootstraps or joins an ensemble.
type bootstrapRun struct {
	o            Options
	disk         bootstrap.MemberState
	bootstrapper *bootstrap.Bootstrapper
	info         atomic.Pointer[peermsg.NodeInfo] // the current discovery response
	ownAddress   string                           // this server's address; "" while it is not known
	callers      callers
	listenUntil  time.Time // do not bootstrap before this time, so that an existing ensemble can probe this server
	loggedReason string    // the last reason logged
	startedAt    time.Time
}

// Bootstrap runs discovery rounds until this server is a member, and then returns ErrRestartAsMember.
func Bootstrap(ctx context.Context, o Options) error {
	cfg := o.Config
	stored, err := metadata.MembershipOf(cfg.DataDir, o.Persistence.Files)
	if err != nil {
		return err
	}
	g := &bootstrapRun{o: o, ownAddress: cfg.Gather.Own, startedAt: time.Now(), disk: bootstrap.MemberState(stored)}
	info, err := logreplay.DescribeNonMemberData(cfg, o.Persistence, g.disk.HasLeft)
	if err != nil {
		return err
	}
	info.ProcessID = o.ProcessID
	info.EnsembleSize = cfg.Gather.Size
	if g.disk.DiskID == "" {
		g.disk.DiskID = rand.Text()
		if err := g.store(); err != nil {
			return err
		}
	}
	g.bootstrapper = g.disk.Bootstrapper(info, cfg.TrustEmpty)
	g.publish()
	respond := func(_ context.Context, q peerrpc.Caller) peermsg.NodeInfo {
		g.callers.record(q)
		return *g.info.Load()
	}
	o.Network.Requests().Handle(func(h *peerrpc.Handlers) { h.Discovery = respond })
	g.listenUntil = time.Now().Add(node.StartupProbeWait(node.ProbeInterval(cfg.TickTime)))
	for {
		pause, err := g.runRound(ctx)
		if err != nil {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (b *bootstrapRun) store() error {
	return metadata.SetMembership(b.o.Config.DataDir, b.o.Persistence.Files, metadata.Membership(b.disk))
}

func (b *bootstrapRun) publish() {
	c := b.bootstrapper.NodeInfo()
	b.info.Store(&c)
}

// runRound probes all known addresses once and performs the bootstrapper's next step. It returns the pause before the next
// round.
func (b *bootstrapRun) runRound(ctx context.Context) (pause time.Duration, err error) {
	r := bootstrap.DiscoveryRound{InStartupGrace: time.Now().Before(b.listenUntil)}
	addresses, err := b.o.resolveSeeds(ctx)
	if err != nil {
		r.DiscoveryError = err.Error()
	}
	r.Answers, r.ServerLine, err = b.probeSeeds(ctx, addresses, b.callers.addTo(slices.Clone(addresses)))
	if err != nil {
		return 0, err
	}
	h := &roundHost{bootstrapRun: b, ctx: ctx}
	bootstrap.PerformStep(b.bootstrapper, &b.disk, h, b.bootstrapper.Step(r))
	return h.pause, h.err
}

// roundHost implements bootstrap.Host for one round.
type roundHost struct {
	*bootstrapRun
	ctx   context.Context
	pause time.Duration
	err   error // an error that ends the bootstrap
}

// PersistState implements bootstrap.Host.
func (h *roundHost) PersistState() { h.err = h.store() }

// Join implements bootstrap.Host.
func (h *roundHost) Join(leader string, info peermsg.NodeInfo) {
	h.info.Store(&info) // publish the request, because the leader calls back to verify it
	var step bootstrap.Step
	if answer, err := h.exchange(h.ctx, leader, info); err != nil {
		step = h.bootstrapper.OnJoinResponse(leader, nil, err.Error())
	} else {
		step = h.bootstrapper.OnJoinResponse(leader, &answer, "")
	}
	bootstrap.PerformStep(h.bootstrapper, &h.disk, h, step)
}

// Restart implements bootstrap.Host.
func (h *roundHost) Restart(b bootstrap.BecomeMember) {
	h.o.Log.Info().Str("code", "member_id_assigned").Int64("number", int64(b.ID)).Strs("servers", strings.Split(strings.TrimSpace(b.Membership), "\n")).
		Msg("this server has received its id and the membership")
	h.err = cmp.Or(h.err, ErrRestartAsMember)
}

// ReportWait implements bootstrap.Host.
func (h *roundHost) ReportWait(w bootstrap.Wait) { h.reportWaitReason(w) }

// NextRound implements bootstrap.Host.
func (h *roundHost) NextRound(pause time.Duration) {
	h.pause = pause
	if h.err == nil {
		h.publish()
	}
}

func (b *bootstrapRun) exchange(ctx context.Context, address string, info peermsg.NodeInfo) (peermsg.NodeInfo, error) {
	ctx, cancel := context.WithTimeout(ctx, callbackTimeout)
	defer cancel()
	return b.o.Network.Requests().Discover(ctx, address, info)
}

// reportWaitReason reports why this server is waiting, and logs the reason when it changes.
func (b *bootstrapRun) reportWaitReason(w bootstrap.Wait) {
	why := explainWait(w, b.o.Config.Gather.Size)
	b.o.State.SetUnavailableReason(why)
	if why.Text != b.loggedReason {
		b.loggedReason = why.Text
		level := zerolog.WarnLevel
		// These waits are a normal part of every first start.
		if w.Cause == bootstrap.AwaitingProbes || w.Cause == bootstrap.AwaitingAgreement {
			level = zerolog.InfoLevel
		}
		b.o.Log.WithLevel(level).Str("code", why.Code).Msg("no clients are served: " + why.Text)
	}
}

// explainWait converts the bootstrapper's cause for waiting into a message for operators. size is this server's
// ensemble.size.
func explainWait(w bootstrap.Wait, size int) health.Reason {
	switch who := strings.Join(w.Addresses, ", "); w.Cause {
	case bootstrap.DiscoveryFailed:
		return reason.DiscoveryFailed.New(errors.New(w.Detail))
	case bootstrap.OwnAddressUnknown:
		return reason.OwnAddressUnknown.New()
	case bootstrap.PeersUnreachable:
		return reason.BootstrapWaiting.New(w.Count, who, errors.New(w.Detail))
	case bootstrap.UnexpectedServerCount:
		return reason.EnsembleSizeMismatch.New(size, fmt.Sprint("discovery finds ", w.Count))
	case bootstrap.EnsembleSizeMismatch:
		return reason.EnsembleSizeMismatch.New(size, fmt.Sprintf("%s has ensemble.size=%d", who, w.Count))
	case bootstrap.AwaitingAgreement:
		return reason.Bootstrapping.New()
	case bootstrap.AwaitingProbes:
		return reason.ProbingForEnsemble.New()
	case bootstrap.PeerHasData:
		return reason.PeerHasData.New(who)
	case bootstrap.MembersUnreachable:
		return reason.MembersUnreachable.New(cmp.Or(who, "discovery finds none"))
	case bootstrap.Leaderless:
		return reason.Leaderless.New(who)
	case bootstrap.JoinPending:
		return reason.JoinPending.New(who, cmp.Or(w.Detail, "the request is queued; if that lasts, see 'troupe ensemble health' and the leader's log"))
	case bootstrap.HasStandaloneData:
		if w.HasLeader {
			return reason.OtherDataThanEnsemble.New(who, reason.FormerlyStandalone, "this server")
		}
		return reason.ClusterIDMismatch.New(who, reason.FormerlyStandalone)
	case bootstrap.OnlyObserverHasData:
		return reason.OnlyObserverHasData.New(who)
	case bootstrap.RestoreConflict:
		return reason.RestoreConflict.New(w.Detail)
	case bootstrap.PromisedPeersMissing:
		return reason.BootstrapInterrupted.New()
	}
	return reason.Starting.New()
}

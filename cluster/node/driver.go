package node

import (
	"time"

	"troupe/cluster/election"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Host performs the I/O for a Machine. No method blocks: results arrive as later events.
type Host interface {
	// LocalState returns the current state of the disk and the configuration.
	LocalState() LocalState
	// After calls event after a delay, and performs the effects that it returns.
	After(delay time.Duration, event func() []Effect)

	// The next methods act on the log. Each performs the Effect of the same name.
	FlushLog()
	ResetEpochs()

	// The next methods act on the elector. Each performs the Effect of the same name.
	StartElection(StartElection)
	ReloadDiskState(ReloadDiskState)
	ResignLeadership()

	// The next methods start and stop the leader, follower and read-only roles.
	StartRole(StartRole)
	Serve(Serve)
	Suspend()
	StopRole(StopRole)
	StopReadOnlyRole()
	EndReadOnlyMode()

	// The next methods use the network and DNS.
	Send(zab.Send)
	Probe(address string)
	QueryMember(QueryMember)
	Discover()
	DropLinks()
	CloseLinksAndStop()

	// The next methods report conditions to operators.
	ReportUnresolvedDigestMismatch(why string)
	ReportFenced(ReportFenced)
	ReportSplitBrain(ReportSplitBrain)
	ReportLostWrites([]peermsg.LostWrites)
	StoreAbsentVoters([]wire.ServerID)
	ReportAbsentVoters([]wire.ServerID)
	ReportRecovery(ReportRecovery)
	ReportFencedCopy(ReportFencedCopy)
}

// PerformEffects performs a machine's effects, in order.
func PerformEffects(m *Machine, h Host, effects []Effect) {
	for _, f := range effects {
		f.perform(m, h)
	}
}

// Effect is an action that the Machine asks its host to take.
type Effect interface{ perform(*Machine, Host) }

// The effects that a Machine returns.
type (
	// FlushLog waits until the log is durable. The host then passes the state of the disk to the Machine.
	FlushLog struct{}
	// DelayElection postpones the next election: after Delay, the log is flushed and the election starts.
	DelayElection struct{ Delay time.Duration }
	// ResetEpochs clears the current epoch and the epoch history on disk, so that this server counts as empty again.
	ResetEpochs struct{}
	// StartElection starts an election; answered by Elected with the same ElectionID.
	StartElection struct {
		ElectionID uint64
		Disk       zab.DiskState
		Ineligible bool // this server must not lead
		Slow       bool // this server leads only if no other one can
		HasServed  bool // the server has served clients since its process started
		WasEmptied bool // the server must not vote for a bootstrap: see Options.WasEmptied
	}
	// ReloadDiskState gives the elector this server's new log position, after its epochs were reset during an election.
	ReloadDiskState struct{ Disk zab.DiskState }
	// StartRole starts a leader or a follower, and passes it the queued join requests in order.
	StartRole struct {
		Leader  wire.ServerID
		Joiners []PendingLearner
	}
	// ResignLeadership tells the elector that this server does not lead.
	ResignLeadership struct{}
	// Serve lets the leader or follower serve clients.
	Serve struct {
		FirstOfLeadership bool // first Serve since this role started
	}
	// Suspend tells clients that there is no leader.
	Suspend struct{}
	// StopReadOnlyRole stops the read-only role, so that a leader or follower can take over the local sessions. The
	// host then calls OnReadOnlyRoleStopped.
	StopReadOnlyRole struct{}
	// EndReadOnlyMode stops the read-only role, if there is one, without a successor.
	EndReadOnlyMode struct{}
	// StopRole shuts the leader or follower down gracefully; answered by RoleEnded. Handover marks a planned stop, before
	// which a leader lets the writes in flight on all servers finish. A fenced or superseded leader accepts no more.
	StopRole struct{ Handover bool }
	// SuspendCandidacy asks the host to call ResumeCandidacy after Duration. Until then, this server cannot be elected.
	SuspendCandidacy struct{ Duration time.Duration }
	// NextTick schedules the next call of Machine.Tick, which drives the split-brain probes.
	NextTick struct{ After time.Duration }
	// Probe sends a split-brain probe to Address, in which both servers describe their histories. The host then calls
	// OnProbeResult, even if the probe fails.
	Probe struct{ Address string }
	// QueryMember asks a linked member for its lineage, without sending this server's. The host then calls OnQueryResult,
	// even if the query fails.
	QueryMember struct {
		Member wire.ServerID
		// NewConnection makes the query dial the member's address. Otherwise it may reuse a connection to the linked process.
		NewConnection bool
	}
	// Discover resolves the discovery addresses. The host then reports the result, even if the lookup fails.
	Discover struct{}
	// ReportUnresolvedDigestMismatch reports that the servers' trees differ and no quorum agrees on one, so that an operator must
	// intervene.
	ReportUnresolvedDigestMismatch struct{ Reason string }
	// ReportFenced reports that this server is fenced. JoinRejections are the replies to the queued join requests.
	ReportFenced struct {
		Fence
		JoinRejections []zab.Send
	}
	// ReportSplitBrain reports a split brain in which this server is not fenced. Peer is nil once the split brain has
	// ended.
	ReportSplitBrain struct {
		Peer   *peermsg.SplitBrainInfo
		Cloned []wire.ServerID // the members of which each side has its own process
		// SameClusterServes says that the other side accepts writes, and has this server's cluster id or a link to it.
		// It is also set if a side that a recovery has replaced still serves.
		SameClusterServes bool
	}
	// ReportLostWrites merges reports into LocalState.LostWrites, and stores the result before any snapshot is installed.
	ReportLostWrites struct{ Reports []peermsg.LostWrites }
	// StoreAbsentVoters persists voters without which an election has gone on, each until it links. After a restart, the host
	// warns of them.
	StoreAbsentVoters struct{ Voters []wire.ServerID }
	// ReportAbsentVoters warns of such voters, each until it links.
	ReportAbsentVoters struct{ Voters []wire.ServerID }
	// ReportRecovery reports that this server's disk has won the first election after a recovery.
	ReportRecovery struct {
		Zxid              wire.Zxid
		Disks             []wire.ServerID // the former ids of the intact disks that have taken part
		MayHaveLostWrites bool            // those are no quorum of the former voters
	}
	// ReportFencedCopy reports a fenced process that has a member's id. Copy is nil once none runs.
	ReportFencedCopy struct{ Copy *peermsg.SplitBrainInfo }
	// DropLinks takes all links down, so that the peers can link to another process with this server's id.
	DropLinks struct{}
	// CloseLinksAndStop closes all peer links and stops the server.
	CloseLinksAndStop struct{}
)

// For returns the elector's event, given the position that the host has loaded from e.Disk.
func (e StartElection) For(p *zab.Position) election.StartElection {
	return election.StartElection{LogPosition: p.LogPosition(), Stored: p.Stored(), Config: p.LatestConfig(),
		Ineligible: e.Ineligible, Slow: e.Slow, UnverifiedImport: p.UnverifiedImport, HasServed: e.HasServed, WasEmptied: e.WasEmptied}
}

func (FlushLog) perform(_ *Machine, h Host)           { h.FlushLog() }
func (ResetEpochs) perform(_ *Machine, h Host)        { h.ResetEpochs() }
func (e StartElection) perform(_ *Machine, h Host)    { h.StartElection(e) }
func (s ReloadDiskState) perform(_ *Machine, h Host)  { h.ReloadDiskState(s) }
func (r StartRole) perform(_ *Machine, h Host)        { h.StartRole(r) }
func (ResignLeadership) perform(_ *Machine, h Host)   { h.ResignLeadership() }
func (s Serve) perform(_ *Machine, h Host)            { h.Serve(s) }
func (Suspend) perform(_ *Machine, h Host)            { h.Suspend() }
func (StopReadOnlyRole) perform(_ *Machine, h Host)   { h.StopReadOnlyRole() }
func (EndReadOnlyMode) perform(_ *Machine, h Host)    { h.EndReadOnlyMode() }
func (r StopRole) perform(_ *Machine, h Host)         { h.StopRole(r) }
func (c SuspendCandidacy) perform(m *Machine, h Host) { h.After(c.Duration, m.ResumeCandidacy) }
func (p Probe) perform(_ *Machine, h Host)            { h.Probe(p.Address) }
func (m QueryMember) perform(_ *Machine, h Host)      { h.QueryMember(m) }
func (Discover) perform(_ *Machine, h Host)           { h.Discover() }
func (m ReportUnresolvedDigestMismatch) perform(_ *Machine, h Host) {
	h.ReportUnresolvedDigestMismatch(m.Reason)
}
func (b ReportSplitBrain) perform(_ *Machine, h Host)   { h.ReportSplitBrain(b) }
func (v StoreAbsentVoters) perform(_ *Machine, h Host)  { h.StoreAbsentVoters(v.Voters) }
func (v ReportAbsentVoters) perform(_ *Machine, h Host) { h.ReportAbsentVoters(v.Voters) }
func (w ReportLostWrites) perform(_ *Machine, h Host)   { h.ReportLostWrites(w.Reports) }
func (r ReportRecovery) perform(_ *Machine, h Host)     { h.ReportRecovery(r) }
func (c ReportFencedCopy) perform(_ *Machine, h Host)   { h.ReportFencedCopy(c) }
func (DropLinks) perform(_ *Machine, h Host)            { h.DropLinks() }
func (CloseLinksAndStop) perform(_ *Machine, h Host)    { h.CloseLinksAndStop() }

func (e DelayElection) perform(_ *Machine, h Host) {
	h.After(e.Delay, func() []Effect { return []Effect{FlushLog{}} })
}

func (t NextTick) perform(m *Machine, h Host) {
	h.After(t.After, func() []Effect { return m.Tick(h.LocalState()) })
}

func (f ReportFenced) perform(_ *Machine, h Host) {
	for _, answer := range f.JoinRejections {
		h.Send(answer)
	}
	h.ReportFenced(f)
}

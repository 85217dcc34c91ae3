package node

import (
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Host is the environment of a Machine. No method blocks: results arrive as later events.
type Host interface {
	// Facts describes the disk and the configuration as of now.
	Facts() Facts
	// After performs the effects of an event after a delay.
	After(delay time.Duration, event func() []Effect)

	// Effects on the disk.
	AwaitLog()
	ResetEpochs()

	// Effects on the elector.
	StartElection(StartElection)
	Reload(Reload)
	ResignLeadership()

	// Roles: leader, follower and read-only.
	StartRole(StartRole)
	Serve(Serve)
	Suspend()
	StopRole()
	StopReader()
	EndReads()

	// Effects on the network and DNS.
	Send(zab.Send)
	Probe(address string)
	Discover()
	Leave()

	// Reports to operators.
	NeedsOperator(why string)
	Halt(Halt)
	Conflict(Conflict)
	BootstrappedWithout([]wire.ServerID)
}

// Perform performs a machine's effects, in order.
func Perform(m *Machine, h Host, effects []Effect) {
	for _, f := range effects {
		f.perform(m, h)
	}
}

// Effect is an action that the Machine asks its host to take.
type Effect interface{ perform(*Machine, Host) }

// The effects that a Machine returns.
type (
	// AwaitLog waits until the log is durable; answered by Flushed.
	AwaitLog struct{}
	// Pause is an AwaitLog after a delay.
	Pause struct{ For time.Duration }
	// ResetEpochs clears the current epoch and the epoch history on disk, so that this server counts as empty again.
	ResetEpochs struct{}
	// StartElection starts an election; answered by Elected with the same Number.
	StartElection struct {
		Number     uint64
		Disk       zab.Disk
		Ineligible bool // this server must not lead
		Served     bool // the server has served clients since its process started
	}
	// Reload tells the elector that the log position has changed since StartElection, after ResetEpochs.
	Reload struct{ Disk zab.Disk }
	// StartRole starts a leader or a follower, and passes it the queued join requests in order.
	StartRole struct {
		Leader  wire.ServerID
		Joiners []Joiner
	}
	// ResignLeadership tells the elector that this server does not lead.
	ResignLeadership struct{}
	// Serve lets the leader or follower serve clients.
	Serve struct {
		First bool // this is the first Serve of the term
		Fresh bool // the process has not served before, or has reset its epochs since
	}
	// Suspend tells clients that there is no leader.
	Suspend struct{}
	// StopReader stops the read-only role, so that a leader or follower can take over the local sessions; answered by
	// ReaderStopped.
	StopReader struct{}
	// EndReads stops the read-only role, if there is one, without a successor.
	EndReads struct{}
	// StopRole shuts the leader or follower down gracefully; answered by RoleEnded.
	StopRole struct{}
	// SuspendCandidacy calls ResumeCandidacy after a delay.
	SuspendCandidacy struct{ For time.Duration }
	// NextTick calls Tick after a delay.
	NextTick struct{ After time.Duration }
	// Probe exchanges lineages with the server at an address; answered by Probed, also if that fails.
	Probe struct{ Address string }
	// Discover resolves the discovery addresses; answered by Discovered, also if that fails.
	Discover struct{}
	// NeedsOperator reports a digest mismatch that no majority resolves.
	NeedsOperator struct{ Why string }
	// Halt reports that this server is fenced. Answers reject the queued join requests.
	Halt struct {
		Fence
		Answers []zab.Send
	}
	// Conflict reports a split brain in which this server is not fenced. Peer is nil once it has ended.
	Conflict struct{ Peer *peermsg.Lineage }
	// BootstrappedWithout reports the voters that were unreachable when the ensemble bootstrapped empty.
	BootstrappedWithout struct{ Voters []wire.ServerID }
	// Leave closes all links, and ends the server.
	Leave struct{}
)

func (AwaitLog) perform(_ *Machine, h Host)              { h.AwaitLog() }
func (ResetEpochs) perform(_ *Machine, h Host)           { h.ResetEpochs() }
func (f StartElection) perform(_ *Machine, h Host)       { h.StartElection(f) }
func (f Reload) perform(_ *Machine, h Host)              { h.Reload(f) }
func (f StartRole) perform(_ *Machine, h Host)           { h.StartRole(f) }
func (ResignLeadership) perform(_ *Machine, h Host)      { h.ResignLeadership() }
func (Suspend) perform(_ *Machine, h Host)               { h.Suspend() }
func (StopReader) perform(_ *Machine, h Host)            { h.StopReader() }
func (EndReads) perform(_ *Machine, h Host)              { h.EndReads() }
func (StopRole) perform(_ *Machine, h Host)              { h.StopRole() }
func (f SuspendCandidacy) perform(m *Machine, h Host)    { h.After(f.For, m.ResumeCandidacy) }
func (f Probe) perform(_ *Machine, h Host)               { h.Probe(f.Address) }
func (Discover) perform(_ *Machine, h Host)              { h.Discover() }
func (f NeedsOperator) perform(_ *Machine, h Host)       { h.NeedsOperator(f.Why) }
func (f Conflict) perform(_ *Machine, h Host)            { h.Conflict(f) }
func (f BootstrappedWithout) perform(_ *Machine, h Host) { h.BootstrappedWithout(f.Voters) }
func (Leave) perform(_ *Machine, h Host)                 { h.Leave() }

func (f Pause) perform(_ *Machine, h Host) {
	h.After(f.For, func() []Effect { return []Effect{AwaitLog{}} })
}

func (f NextTick) perform(m *Machine, h Host) {
	h.After(f.After, func() []Effect { return m.Tick(h.Facts()) })
}

func (f Serve) perform(m *Machine, h Host) {
	if f.Fresh {
		Perform(m, h, m.began(h.Facts()))
	}
	h.Serve(f)
}

func (f Halt) perform(_ *Machine, h Host) {
	for _, answer := range f.Answers {
		h.Send(answer)
	}
	h.Halt(f)
}

package sim

import (
	"fmt"
	"time"
)

// Invariant names an invariant.
type Invariant string

// The invariants that the simulator checks.
const (
	Integrity          Invariant = "integrity"
	Agreement          Invariant = "agreement"
	TotalOrder         Invariant = "total order"
	LocalPrimaryOrder  Invariant = "local primary order"
	GlobalPrimaryOrder Invariant = "global primary order"
	PrimaryIntegrity   Invariant = "primary integrity"
	PrefixConsistency  Invariant = "prefix consistency"

	OneLeader              Invariant = "one leader"
	Durability             Invariant = "durability"
	Synchronization        Invariant = "synchronization"
	EqualTrees             Invariant = "equal trees"
	Linearizability        Invariant = "linearizability"
	RequestSemantics       Invariant = "requests"
	ExactlyOnce            Invariant = "writes"
	ClientsStayConnected   Invariant = "connections"
	SessionSemantics       Invariant = "sessions"
	DisconnectBeforeExpiry Invariant = "leases"
	WatchSemantics         Invariant = "events"
	MembershipSafety       Invariant = "members"
	Liveness               Invariant = "progress"
	NoNeedlessElection     Invariant = "needless election"
	PromptFailover         Invariant = "failover"
	NoPanicOrDecodeError   Invariant = "soundness"

	NoSplitBrain                Invariant = "one writable group"
	SplitBrainReported          Invariant = "split brain reported"
	LostWritesReported          Invariant = "lost writes reported"
	NoFalseAlarm                Invariant = "no false alarm"
	BystanderServes             Invariant = "bystander"
	LiveMemberKeepsItsID        Invariant = "live member"
	NoSecondBootstrap           Invariant = "bootstrap"
	FollowerMatchesLeader       Invariant = "same tree"
	LastCopyNeverDeleted        Invariant = "last copy"
	IntactMajorityServes        Invariant = "intact majority"
	RepairAdviceRestoresService Invariant = "remedy"
	SafeToStop                  Invariant = "safe to stop"
)

// Invariants states each invariant. The first ones are Zab's properties (Junqueira, Reed, Serafini, DSN'11; prefix
// consistency is from the protocol's TLA+ specification).
var Invariants = []struct {
	Invariant Invariant
	What      string
}{
	{Integrity, "a server delivers only records that a leader has broadcast"},
	{Agreement, "of any two servers, one has delivered every record that the other has delivered"},
	{TotalOrder, "all servers deliver the same records in the same order, without a gap"},
	{LocalPrimaryOrder, "the records of one leader are delivered in the order in which it broadcast them, without a gap"},
	{GlobalPrimaryOrder, "no record of an earlier leader is delivered after a record of a later leader"},
	{PrimaryIntegrity, "before a leader broadcasts, it has delivered every record of earlier leaders that any server ever delivers"},
	{PrefixConsistency, "the logs of two servers are equal up to the last record that both have delivered"},

	{OneLeader, "an epoch has one leader, and a server's stored epochs never decrease"},
	{Durability, "a record is durable on a server before the server acknowledges it, and on a quorum before it is delivered, and is never lost"},
	{Synchronization, "after synchronization, a learner has exactly its leader's history"},
	{EqualTrees, "servers that have delivered the same records have equal trees"},
	{Linearizability, "writes, and reads after a sync, are linearizable"},
	{RequestSemantics, "a session's requests are executed in the order in which they were sent, and answered exactly once"},
	{ExactlyOnce, "no write is doubled or reordered, or applied after its client has read on a later connection"},
	{ClientsStayConnected, "a running server disconnects a client only in the cases that the manual lists"},
	{SessionSemantics, "a session does not expire while its client is alive, and expires soon after its timeout"},
	{DisconnectBeforeExpiry, "no session times out while a server still answers its client"},
	{WatchSemantics, "a client gets the watch event before any reply that shows the change"},
	{MembershipSafety,
		"in a self-managed ensemble, a server id belongs to one disk permanently; eventually all servers are members, and the number of voters is odd"},
	{Liveness, "after the last fault, all servers serve and converge to equal trees"},
	{NoNeedlessElection, "a silence shorter than syncLimit ends no leadership, unless a quorum could elect another leader meanwhile; " +
		"nor does a network that is bad everywhere"},
	{PromptFailover, "a quorum replaces a silent leader after peerTimeout, and the clients of a server that is cut off move after syncLimit"},
	{NoPanicOrDecodeError, "nothing panics, and everything that a server encodes can be decoded"},

	{NoSplitBrain, "without a partition, one leader accepts writes; a stale sole voter stops within ten seconds of reaching its ensemble"},
	{SplitBrainReported, "ten seconds after the network has healed, both of two groups that accept writes and can find each other report it"},
	{LostWritesReported, "when a server discards committed writes that the ensemble lacks, that server and its linked members keep a report of it"},
	{NoFalseAlarm, "crashes, partitions, upgrades, restores and maintenance cause no fence, and no report of a split brain or of lost writes"},
	{BystanderServes, "a healthy second ensemble never stops serving, and no group of several voters that is in use is fenced"},
	{LiveMemberKeepsItsID, "a copy that is started while its original serves never displaces the original"},
	{NoSecondBootstrap, "no server bootstraps an ensemble if its discovery finds a member of another ensemble, or if such a member has probed it"},
	{FollowerMatchesLeader, "a follower serves no data that its leader lacks, whatever its disk held before"},
	{LastCopyNeverDeleted, "neither a server nor a remedy deletes the last copy of an acknowledged write"},
	{SafeToStop, "after a stop that the ensemble's health calls safe, the voters that could vote after a restart are a quorum"},
	{IntactMajorityServes, "a majority that no operator mistake has affected serves its data again without manual repair"},
	{RepairAdviceRestoresService, "a remedy, carried out on one server or on all that show it, restores service with the data of the unaffected majority"},
}

// Failure is the error of a run that violates an invariant.
type Failure struct {
	At       time.Duration
	Violated []Invariant // all invariants that were violated in the same event
	Message  string      // the message of the first violation
}

func (f *Failure) Error() string { return fmt.Sprintf("at %v: %s %q", f.At, f.Message, f.Violated) }

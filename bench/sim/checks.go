package sim

import (
	"fmt"
	"time"
)

// Check names an invariant.
type Check string

// The invariants that the simulator checks.
const (
	Integrity          Check = "integrity"
	Agreement          Check = "agreement"
	TotalOrder         Check = "total order"
	LocalPrimaryOrder  Check = "local primary order"
	GlobalPrimaryOrder Check = "global primary order"
	PrimaryIntegrity   Check = "primary integrity"
	PrefixConsistency  Check = "prefix consistency"

	OneLeader        Check = "one leader"
	Durability       Check = "durability"
	Synchronization  Check = "synchronization"
	EqualTrees       Check = "equal trees"
	Linearizability  Check = "linearizability"
	RequestSemantics Check = "requests"
	SessionSemantics Check = "sessions"
	WatchSemantics   Check = "events"
	ClusterVersions  Check = "versions"
	MembershipSafety Check = "members"
	Progress         Check = "progress"
	Soundness        Check = "soundness"

	OneWritableGroup Check = "one writable group"
	Bootstrap        Check = "bootstrap"
	SameTree         Check = "same tree"
	LastCopyKept     Check = "last copy"
	IntactMajority   Check = "intact majority"
	RemediesWork     Check = "remedy"
)

// Invariants states each invariant. The first ones are Zab's properties (Junqueira, Reed, Serafini, DSN'11; prefix
// consistency is from the protocol's TLA+ specification).
var Invariants = []struct {
	Check Check
	What  string
}{
	{Integrity, "a server delivers only what a leader has broadcast"},
	{Agreement, "of two servers, one has delivered everything that the other has"},
	{TotalOrder, "all servers deliver the same records in the same order, without a gap"},
	{LocalPrimaryOrder, "what one leader has broadcast is delivered in the same order, without a gap"},
	{GlobalPrimaryOrder, "nothing of an earlier leader is delivered after something of a later one"},
	{PrimaryIntegrity, "before a leader broadcasts, it has delivered everything of earlier leaders that anybody ever delivers"},
	{PrefixConsistency, "the logs of two servers are equal up to the last record that both have delivered"},

	{OneLeader, "an epoch has one leader, and the epochs on a disk never go back"},
	{Durability, "what a server has acknowledged is on its disk, what it has delivered is on a quorum's, and both stay there"},
	{Synchronization, "a server that joins a leader has that leader's history, and no other"},
	{EqualTrees, "servers that have delivered the same records have equal trees"},
	{Linearizability, "writes, and reads behind a sync, have an order that explains all answers"},
	{RequestSemantics, "the requests of a session are carried out in the order in which it has sent them, and answered once"},
	{SessionSemantics, "a session lives as long as its client, and not much longer"},
	{WatchSemantics, "a client that watches a znode is told of a change before an answer shows it"},
	{ClusterVersions, "servers of different versions understand each other, and evaluate records alike"},
	{MembershipSafety, "in a self-managed ensemble, a server id belongs to one disk permanently; eventually all servers are members, and the number of voters is odd"},
	{Progress, "once all faults are over, all servers serve, and end up with equal trees"},
	{Soundness, "nothing panics, and what servers write can be read"},

	{OneWritableGroup, "of two groups that know of each other, at most one accepts writes ten seconds after the network has healed"},
	{Bootstrap, "no server bootstraps an ensemble while its discovery names a member of another, or such a member calls it"},
	{SameTree, "a follower serves nothing that its leader does not have, whatever ran on its disk before"},
	{LastCopyKept, "neither a server nor a remedy deletes the last copy of an acknowledged write"},
	{IntactMajority, "a majority that no mistake has touched serves its data again without an operator"},
	{RemediesWork, "the remedies that waiting servers name, carried out literally, lead to a serving ensemble with the intact majority's data"},
}

// Failure is the error of a run that violates an invariant.
type Failure struct {
	At      time.Duration
	Checks  []Check // all invariants that were violated in the same event
	Message string  // the message of the first violation
}

func (f *Failure) Error() string { return fmt.Sprintf("at %v: %s %q", f.At, f.Message, f.Checks) }

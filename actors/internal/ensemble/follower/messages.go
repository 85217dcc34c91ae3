// Package follower implements the follower role: an actor that drives the zab.Follower state machine from one election
// to the next. An observer is a follower without a vote. Client sessions send this actor the same messages that they
// would send to a local leader (package leader), and it forwards them to the remote leader.
//
//	session --Submit, Admit, Sync, Revalidate, DryRun, Drain, Touch--> follower --> link
//	peer    --role.Received, role.PeerDisconnected--> follower --Commit, Attach, AwaitZxid--> tree
//	follower --Append, SetAcceptedEpoch, SetCurrentEpoch, Truncate--> txlog
//	txlog   --Durable, AcceptedEpochSet, CurrentEpochSet--> follower
package follower

// Messages from the follower's own goroutines.
type (
	// snapshotStored reports that a snapshot chunk is on disk, or could not be written. After the last chunk, finish installs
	// the snapshot.
	snapshotStored struct {
		finish func() error
		err    error
	}
)

// Messages that the follower sends to itself.
type (
	tick struct{}
)

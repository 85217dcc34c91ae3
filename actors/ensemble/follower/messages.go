// Package follower is the actor of a server that follows a leader, for one epoch. zab.Follower decides
// what it does. An observer is a follower without a vote. Sessions send the actor the same messages
// as a leader (package leader), and it forwards them to the leader.
//
//	session --Submit, Admit, Sync, Revalidate, DryRun, Drain, Touch--> follower --> link
//	peer    --role.Received, role.PeerDisconnected--> follower --Commit, Attach, Reached--> tree
//	follower --Append, SetAcceptedEpoch, SetCurrentEpoch, Truncate--> txlog
//	txlog   --Durable, AcceptedEpochSet, CurrentEpochSet--> follower
package follower

// Messages from the follower's own goroutines.
type (
	// stored reports that a snapshot chunk is on disk, or could not be written. After the last chunk, finish installs
	// the snapshot.
	stored struct {
		finish func() error
		err    error
	}
)

// Messages that the follower sends to itself.
type (
	tick struct{}
)

//go:build integration

package sim

import (
	"errors"
	"fmt"
	"testing"

	"troupe/bench/tests/servertest"
)

// knownBug is a bug that was reported against ZooKeeper, etcd or ClickHouse Keeper.
type knownBug struct {
	name     string // the bug's id in its issue tracker
	happened string
	here     string // why the bug cannot occur in Troupe
	put      PlantedBug
	scenario Scenario
}

// knownBugs are the published replication, session, watch and storage bugs that could apply to Troupe.
var knownBugs = []knownBug{
	{"ZOOKEEPER-1551", "an observer ignored the commits between its snapshot and UPTODATE",
		"the message that lets a learner serve repeats the last commit, and each record must follow its predecessor", SkipCommitsDuringSync, RandomFaults},
	{"ZOOKEEPER-2355", "a server that lost its leader during synchronization claimed the leader's last zxid, and kept an ephemeral znode permanently",
		"a server reports the log position that is on its disk", VoteWithLeadersZxid, RandomFaults},
	{"ZOOKEEPER-2845", "a server joined an election with records in memory that were no longer in its log",
		"a truncation removes the records both in memory and on disk", KeepTruncatedTail, InterruptedSyncs},
	{"ZOOKEEPER-3642", "a server kept a partly received snapshot",
		"a snapshot is stored separately, and is installed only once it is complete", KeepPartialSnapshot, RandomFaults},
	{"ZOOKEEPER-3701", "a server failed to truncate its log because the disk was full, and continued",
		"after a disk error, a server reloads its files before it continues", IgnoreTruncateFailure, RandomFaults},
	{"ZOOKEEPER-3769", "a server that received a partial vote ignored all later votes until it was restarted",
		"a malformed message closes only its connection, and the servers reconnect", IgnoreVotesAfterBadMessage, RandomFaults},
	{"ZOOKEEPER-4646, ZOOKEEPER-3911", "a server acknowledged the history of a new leader before it was on disk",
		"the acknowledgement waits until the epoch is on disk, and the epoch is written after all records", AckNewLeaderBeforeFsync, InterruptedSyncs},
	{"ZOOKEEPER-4394", "a synchronizing server did not distinguish committed from uncommitted records",
		"a server applies only the records that its leader has committed", ApplyUncommittedDuringSync, LeaderFailsDuringSync},
	{"ZOOKEEPER-4643", "a server crashed after it had stored the new epoch, but before it had stored the leader's history",
		"the epoch is written after the history", SetCurrentEpochBeforeSync, InterruptedSyncs},
	{"ZOOKEEPER-4925", "a leader's cache of recent records had a gap, and synchronizing servers inherited it",
		"recent records are kept in a contiguous queue, a server rejects a gap within an epoch, and trees are compared", HistoryWithGap, LogGaps},
	{"ZOOKEEPER-5010", "ephemeral znodes of a closed session remained on some servers",
		"each server determines a closed session's ephemeral znodes itself, and the servers compare their trees every second",
		KeepEphemeralsDuringSync, RandomFaults},
	{"ZOOKEEPER-5094", "a connection was lost while a server truncated its log, which left its memory ahead of its disk",
		"each election starts from what is on disk after the truncation", VoteWithTruncatedZxid, InterruptedSyncs},
	{"etcd-12227", "two empty servers bootstrapped a new cluster, and the third, which had all data, was overwritten",
		"empty servers wait for the others, and their votes do not count against a server with data", BootstrapWithoutWaiting, MajorityWiped},
	{"etcd-13766", "the data and the index of their last record were not stored atomically, so a crash made them inconsistent",
		"a checkpoint stores its last zxid in the same transaction", CheckpointZxidAheadOfTree, RandomFaults},
	{"etcd-14370", "a single server acknowledged a write before it was on disk",
		"every server syncs before it acknowledges, even a standalone server", AckBeforeFsync, OneVoter},
	{"etcd-14571", "a new server applied writes without the permissions that the others had in memory",
		"a record contains everything that is needed to apply it, such as the client's identities", NondeterministicApply, RandomFaults},
	{"etcd-15271", "after a partition, a client connected to a lagging server, and saw an older state",
		"a server refuses clients that have seen a later zxid", IgnoreLastZxidSeen, DeposedLeader},
	{"etcd-17247", "a client got a watch event twice", "an event removes its watch", RepeatWatchEvents, RandomFaults},
	{"etcd-17529", "a slow client lost watch events", "a client that is too slow loses its connection, never a single event", LoseWatchEvents, RandomFaults},
	{"ClickHouse-48595", "on some servers, Keeper applied a create before the authentication that it depended on",
		"a record contains the client's identities", NondeterministicApply, RandomFaults},
	{"ClickHouse-81780", "a Keeper leader with corrupt data kept leading, while its followers exited",
		"the leader's tree is compared like all others, and if it differs, another server leads", NeverCompareDigests, CorruptLeader},
}

// seedsIn is the number of seeds that CI runs for each scenario that has its own test. TestSim spreads a thousand seeds
// over the other scenarios.
var seedsIn = map[Scenario]int{InterruptedBootstrap: 60, AllWiped: 20, MajorityWiped: 60, StaleDisk: 40,
	Reconfiguring: 40, ChangedQuorumWeights: 40, LogGaps: 20, InterruptedSyncs: 40}

// inCI returns the seeds that CI runs in a scenario.
func inCI(s Scenario) (seeds []uint64) {
	for seed := range 1000 {
		if many := seedsIn[s]; seed < many || many == 0 && seeded(seed).Scenario == s {
			seeds = append(seeds, uint64(seed))
		}
	}
	return seeds
}

// TestKnown plants each known bug, and checks that CI's seeds find it. With -v it prints each summary.
func TestKnown(t *testing.T) {
	servertest.SkipUnlessLong(t)
	for _, b := range knownBugs {
		t.Run(b.name, func(t *testing.T) {
			t.Logf("\nthe original bug: %s\nin Troupe: %s\n%s", b.happened, b.here, b.find(t))
		})
	}
}

// find runs CI's seeds with the bug until one fails, and returns the summary of that run.
func (b *knownBug) find(t *testing.T) (summary string) {
	t.Helper()
	for i, seed := range inCI(b.scenario) {
		o := Options{Seed: seed, Scenario: b.scenario, PlantedBug: b.put, FailureSummary: new(FailureSummary)}
		var f *Failure
		if _, err := Run(o); !errors.As(err, &f) {
			continue
		}
		summary = fmt.Sprintf("planted bug: %v\nrun %d, seed %d:\n%s", b.put, i+1, seed, o.FailureSummary.Text(f))
		o.PlantedBug = NoPlantedBug
		if _, err := Run(o); err != nil {
			t.Errorf("seed %d fails without the bug, too: %v", seed, err)
		}
		return summary
	}
	t.Fatalf("no seed of CI detects the planted bug: %v", b.put)
	return ""
}

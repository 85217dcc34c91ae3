package sim

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

// knownBug is a bug that was reported against ZooKeeper, etcd or ClickHouse Keeper.
type knownBug struct {
	name     string // the bug's id in its issue tracker
	happened string
	here     string // why the bug cannot occur in Troupe
	put      Mutation
	scenario Scenario
}

// knownBugs are the published replication, session, watch and storage bugs that could apply to Troupe.
var knownBugs = []knownBug{
	{"ZOOKEEPER-1551", "an observer ignored what was committed between its copy of the data and the moment from which it served",
		"the word that a server may serve repeats the last commit, and a record must follow the one before it", SkipCommitsDuringSync, Ordinary},
	{"ZOOKEEPER-2355", "a server that lost its leader while it joined claimed to have everything, and kept an ephemeral for ever",
		"a server says of its log what its disk has", VoteWithLeadersZxid, Ordinary},
	{"ZOOKEEPER-2845", "a server took part in an election with records in memory that its log had lost",
		"removing the end of the log removes it in memory and on disk", KeepTruncatedTail, InterruptedSyncs},
	{"ZOOKEEPER-3642", "a server kept a part of a state that it had not got whole",
		"a state is stored aside, and the server starts from it once it is whole", KeepPartialSnapshot, Ordinary},
	{"ZOOKEEPER-3701", "a server could not remove the end of its log, since the disk was full, and went on",
		"after an error of the disk, a server reads its files again before it goes on", IgnoreTruncateFailure, Ordinary},
	{"ZOOKEEPER-3769", "a server that got half a vote heard no others until it was started again",
		"a message that can't be read ends only its connection, and the servers connect again", IgnoreVotesAfterBadMessage, Ordinary},
	{"ZOOKEEPER-4646, ZOOKEEPER-3911", "a server acknowledged the history of a new leader before it was on disk",
		"the answer waits until the epoch is on disk, which is written behind all records", AckNewLeaderBeforeFsync, InterruptedSyncs},
	{"ZOOKEEPER-4394", "a server that joined did not tell committed records from others",
		"a server applies only what its leader has declared committed", ApplyUncommittedDuringSync, LeaderFailsDuringSync},
	{"ZOOKEEPER-4643", "a server crashed when the new epoch was on disk, and the leader's history was not",
		"the epoch is written behind the history", SetCurrentEpochBeforeSync, InterruptedSyncs},
	{"ZOOKEEPER-4925", "a leader's list of recent records had a gap, and servers that joined got it",
		"recent records are a queue without holes, a server refuses a gap within an epoch, and trees are compared", HistoryWithGap, LogGaps},
	{"ZOOKEEPER-5010", "ephemerals of a session that had ended stayed on some servers",
		"each server works out the end of a session itself, and the servers compare their trees every second", KeepEphemeralsDuringSync, Ordinary},
	{"ZOOKEEPER-5094", "a connection was lost while a server removed the end of its log, and memory was ahead of the disk",
		"each term begins with what the disk has after the removal", VoteWithTruncatedZxid, InterruptedSyncs},
	{"etcd-12227", "two empty servers began a new cluster, and the third, which had all data, copied their emptiness",
		"empty servers wait for the others, and their votes don't count beside data", BootstrapWithoutWaiting, MajorityWiped},
	{"etcd-13766", "data and the number of the last record in them were not stored together, so that a crash left them apart",
		"a checkpoint has its last zxid in the same transaction", CheckpointZxidAheadOfTree, Ordinary},
	{"etcd-14370", "a single server acknowledged a write before it was on disk",
		"no server here does, not even a single one", AckBeforeFsync, OneVoter},
	{"etcd-14571", "a new server evaluated writes without the permissions that the others had in memory",
		"a record has all that its evaluation needs, such as the client's identities", NondeterministicApply, Ordinary},
	{"etcd-15271", "after a partition, a client was served by a server that was behind, and went back in time",
		"a server refuses clients that have seen a later zxid", IgnoreLastZxidSeen, DeposedLeader},
	{"etcd-17247", "a client got an event twice", "an event removes its watch", RepeatWatchEvents, Ordinary},
	{"etcd-17529", "a slow client lost events", "a client that is too slow loses its connection, never a single event", LoseWatchEvents, Ordinary},
	{"ClickHouse-48595", "Keeper evaluated a create before the login that it needs, on some servers",
		"a record has the client's identities", NondeterministicApply, Ordinary},
	{"ClickHouse-81780", "a Keeper leader with wrong data went on, and its followers ended",
		"the leader's tree is compared like all others, and if it is wrong, another server leads", NeverCompareDigests, CorruptLeader},
}

// seedsIn is the number of seeds that CI runs for each scenario that has its own test. TestSim spreads a thousand seeds
// over the other scenarios.
var seedsIn = map[Scenario]int{InterruptedBootstrap: 60, AllWiped: 20, MajorityWiped: 20, StaleDisk: 40, Upgrading: 40, Reconfiguring: 40, ChangedQuorumWeights: 40, LogGaps: 20}

// inCI returns the seeds that CI runs in a scenario.
func inCI(s Scenario) (seeds []uint64) {
	for seed := range 1000 {
		if many := seedsIn[s]; seed < many || many == 0 && seeded(seed).Scenario == s {
			seeds = append(seeds, uint64(seed))
		}
	}
	return seeds
}

var update = flag.Bool("update", false, "rewrite the page of known bugs")

const (
	page    = "../../cmd/troupe/manual/contributing/planted-bugs.md"
	example = "ZOOKEEPER-4394" // the manual shows this bug's failure summary
)

// TestKnown plants each known bug, and checks that CI's seeds find it. With -v it prints each summary.
func TestKnown(t *testing.T) {
	rows, exampleSummary := "", ""
	for _, b := range knownBugs {
		t.Run(b.name, func(t *testing.T) {
			runs, f, summary := b.find(t)
			t.Log("\n" + summary)
			rows += fmt.Sprintf("| %s | %s | %s | %s | %d |\n", b.name, b.happened, b.here, f.Checks[0], runs)
			if b.name == example {
				exampleSummary = summary
			}
		})
	}
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	if *update && strings.Count(rows, "\n") == len(knownBugs) { // update the manual only if every bug was run and found
		text = rewrite(string(text), exampleSummary, rows)
		if err := os.WriteFile(page, text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, b := range knownBugs {
		if !strings.Contains(string(text), fmt.Sprintf("| %s | %s | %s |", b.name, b.happened, b.here)) {
			t.Errorf("%s has no entry for %s, or an outdated one: go test ./bench/sim -run TestKnown -update", page, b.name)
		}
	}
}

// find runs CI's seeds with the bug until one fails. It returns the number of runs, and the summary of the last one.
func (b *knownBug) find(t *testing.T) (runs int, f *Failure, summary string) {
	t.Helper()
	for i, seed := range inCI(b.scenario) {
		o := Options{Seed: seed, Scenario: b.scenario, Mutation: b.put, Summary: new(Summary)}
		if _, err := Run(o); !errors.As(err, &f) {
			continue
		}
		summary = fmt.Sprintf("put in: %v\nrun %d, seed %d:\n%s", b.put, i+1, seed, o.Summary.Text(f))
		o.Mutation = NoMutation
		if _, err := Run(o); err != nil {
			t.Errorf("seed %d fails without the bug, too: %v", seed, err)
		}
		return i + 1, f, summary
	}
	t.Fatalf("no seed of CI detects the planted bug: %v", b.put)
	return 0, nil, ""
}

// rewrite replaces the example and the tables in the manual's page on planted bugs.
func rewrite(text, exampleSummary, rows string) []byte {
	head, rest, _ := strings.Cut(text, "```text\n")
	_, rest, _ = strings.Cut(rest, "```\n")
	middle, _, _ := strings.Cut(rest, "\n| bug |")
	text = head + "```text\n" + exampleSummary + "```\n" + strings.TrimRight(middle, "\n") + "\n\n| bug | what happened there | why it can't happen here | found by | runs |\n|---|---|---|---|---|\n" + rows +
		"\n`go test ./persistence/wal -run TestKnown -v` puts in ZOOKEEPER-4882: after a passing error of the disk, a server went on with records that the disk had lost. Here, a server writes its last records again after such an error.\n" +
		"\n## The checks\n\nThe first seven are the rules of Zab, ZooKeeper's protocol. To deliver a record is to apply it to the tree.\n\n| check | what has to hold |\n|---|---|\n"
	for _, h := range Invariants {
		text += fmt.Sprintf("| %s | %s |\n", h.Check, h.What)
	}
	return []byte(text)
}

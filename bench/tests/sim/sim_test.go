package sim

import (
	"fmt"
	"hash/fnv"
	"os"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"troupe/bench/tests/servertest"
)

// number returns the integer in an environment variable, or the given default if the variable is not set.
func number(t *testing.T, name string, otherwise int) int {
	t.Helper()
	v := os.Getenv(name)
	if v == "" {
		return otherwise
	}
	n, err := strconv.Atoi(v)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// scenarioSeeds returns the number of seeds for one scenario: TROUPE_SIM_SCENARIO_SEEDS, or else its short or long form's.
func scenarioSeeds(t *testing.T, short, long int) int {
	t.Helper()
	return number(t, "TROUPE_SIM_SCENARIO_SEEDS", servertest.Rounds(short, long))
}

// seeded returns the options for a seed. Every other seed has a special scenario.
func seeded(seed int) Options {
	o := Options{Seed: uint64(seed), Scenario: Scenario(seed % int(2*NumDefaultScenarios))}
	if o.Scenario >= NumDefaultScenarios {
		o.Scenario = RandomFaults
	}
	return o
}

// TestSim runs TROUPE_SIM_SEEDS seeds, or only TROUPE_SIM_SEED, with a trace if the test runs with -v.
func TestSim(t *testing.T) {
	if one := number(t, "TROUPE_SIM_SEED", -1); one >= 0 {
		o := seeded(one)
		if testing.Verbose() {
			o.Trace = func(line string) { fmt.Println(line) }
		}
		r, err := Run(o)
		t.Logf("%+v", r)
		if err != nil {
			t.Error(err)
		}
		return
	}
	runSeeds(t, number(t, "TROUPE_SIM_FIRST", 0), number(t, "TROUPE_SIM_SEEDS", 20))
}

// runSeeds runs seeds in parallel on all CPUs, until one fails.
func runSeeds(t *testing.T, first, seeds int) {
	var next atomic.Int64
	var all sync.WaitGroup
	var lock sync.Mutex
	var sum Result
	begun := time.Now()
	for range runtime.GOMAXPROCS(0) {
		all.Go(func() {
			for !t.Failed() {
				seed := first + int(next.Add(1)) - 1
				if seed >= first+seeds {
					return
				}
				r, err := Run(seeded(seed))
				if err != nil {
					t.Errorf("seed %d: %v\nreplay: TROUPE_SIM_SEED=%d go test ./bench/tests/sim -run 'TestSim$' -v", seed, err, seed)
				} else if r.Events < 2000 || r.Faults < 5 {
					t.Errorf("seed %d has had only %d events and %d faults", seed, r.Events, r.Faults)
				}
				lock.Lock()
				sum.add(r)
				lock.Unlock()
			}
		})
	}
	all.Wait()
	t.Logf("%d seeds in %v: %+v", seeds, time.Since(begun).Round(time.Millisecond), sum)
	if seeds >= 100 && (sum.SnapshotTransfers == 0 || sum.EpochRollovers == 0 || sum.ExpiredSessions == 0 || sum.AbandonedConnections == 0 ||
		sum.WatchEvents == 0 || sum.LocalSessions == 0 || sum.UpgradedSessions == 0 || sum.ReadOnlySessions == 0 || sum.CutOffs == 0) {
		t.Errorf("some kinds of events never occurred in these seeds: %+v", sum)
	}
}

// add adds the statistics of another run. For RecoveryTime it keeps the maximum.
func (r *Result) add(o Result) {
	r.Resubmissions.add(o.Resubmissions)
	r.Events += o.Events
	r.CutOffs += o.CutOffs
	r.SilencesOutlasted += o.SilencesOutlasted
	r.Failovers += o.Failovers
	r.StepDownsForLinks += o.StepDownsForLinks
	r.DeadConnections += o.DeadConnections
	r.Faults += o.Faults
	r.ExpiredLeases += o.ExpiredLeases
	r.ElectedLeaders += o.ElectedLeaders
	r.Commits += o.Commits
	r.Replies += o.Replies
	r.SnapshotTransfers += o.SnapshotTransfers
	r.EpochRollovers += o.EpochRollovers
	r.ExpiredSessions += o.ExpiredSessions
	r.AbandonedConnections += o.AbandonedConnections
	r.DigestMismatchHalts += o.DigestMismatchHalts
	r.DiscardedStandaloneDirs += o.DiscardedStandaloneDirs
	r.WatchEvents += o.WatchEvents
	r.QuorumRuleChanges += o.QuorumRuleChanges
	r.Reconfigs += o.Reconfigs
	r.LocalSessions += o.LocalSessions
	r.UpgradedSessions += o.UpgradedSessions
	r.ReadOnlySessions += o.ReadOnlySessions
	r.KeeperWrites += o.KeeperWrites
	r.DetectedLogGaps += o.DetectedLogGaps
	r.LostDisks += o.LostDisks
	r.FencedServers += o.FencedServers
	r.OperatorRepairs += o.OperatorRepairs
	r.UnsimulatedRepairs += o.UnsimulatedRepairs
	r.DivergedServers += o.DivergedServers
	r.SimulatedTime += o.SimulatedTime
	r.RecoveryTime = max(r.RecoveryTime, o.RecoveryTime)
}

// TestSim_SameSeedGivesSameRun checks that runs are deterministic, so that any failure can be replayed.
func TestSim_SameSeedGivesSameRun(t *testing.T) {
	seeds := 3
	if servertest.LongTestsEnabled() {
		seeds = 6
	}
	for seed := range seeds {
		var hashes [2]uint64
		for i := range hashes {
			h := fnv.New64a()
			o := seeded(seed)
			o.Trace = func(line string) { h.Write([]byte(line)) }
			if _, err := Run(o); err != nil {
				t.Fatal(err)
			}
			hashes[i] = h.Sum64()
		}
		if hashes[0] != hashes[1] {
			t.Errorf("seed %d gives two different runs", seed)
		}
	}
}

// TestSim_InterruptedBootstrapCompletes: an ensemble's first start completes even if servers crash at any point during
// it.
func TestSim_InterruptedBootstrapCompletes(t *testing.T) {
	for seed := range scenarioSeeds(t, 10, 60) {
		if _, err := Run(Options{Seed: uint64(seed), Scenario: InterruptedBootstrap}); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestSim_InterruptedSynchronizationsLoseNothing gives this scenario more seeds than TestSim does, because several known bugs
// need it.
func TestSim_InterruptedSynchronizationsLoseNothing(t *testing.T) {
	for seed := range scenarioSeeds(t, 5, 40) {
		if _, err := Run(Options{Seed: uint64(seed), Scenario: InterruptedSyncs}); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// An ensemble that has lost all its disks refuses its clients, which have seen later zxids, and serves them once they have restarted.
func TestSim_ClientsAreRefusedAfterAllDisksAreWiped(t *testing.T) {
	for seed := range scenarioSeeds(t, 5, 20) {
		if _, err := Run(Options{Seed: uint64(seed), Scenario: AllWiped}); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestSim_DivergedServerRejoins: one server returns with an old copy of its disk and forms a quorum, so the only server
// with the later commits has diverged. That server must be able to rejoin.
func TestSim_DivergedServerRejoins(t *testing.T) {
	sum := runScenario(t, StaleDisk, 40)
	if sum.DivergedServers == 0 {
		t.Errorf("no server's log diverged: %+v", sum)
	}
}

// TestSim_MemberWithStandaloneConfigDoesNotServe: a member that is started without its peers' server lines does not
// serve, and rejoins once they are restored.
func TestSim_MemberWithStandaloneConfigDoesNotServe(t *testing.T) {
	for seed := range scenarioSeeds(t, 8, 40) {
		if _, err := Run(Options{Seed: uint64(seed), Scenario: MemberWithStandaloneConfig}); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestSim_TakeoverSurvivesCrashes: an Apache ensemble hands over while its leader, some new servers or all of them are
// killed. In the end the new servers serve, with every committed write.
func TestSim_TakeoverSurvivesCrashes(t *testing.T) {
	first := number(t, "TROUPE_SIM_FIRST", 0)
	for seed := first; seed < first+scenarioSeeds(t, 8, 40); seed++ {
		o := Options{Seed: uint64(seed), Scenario: ApacheTakeover}
		if os.Getenv("TROUPE_SIM_TRACE") != "" {
			o.Trace = func(line string) { fmt.Println(line) }
		}
		if _, err := Run(o); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestSim_LeadershipTransfersSurviveCrashes: servers ask for leadership while others crash.
func TestSim_LeadershipTransfersSurviveCrashes(t *testing.T) {
	for seed := range scenarioSeeds(t, 8, 40) {
		if _, err := Run(Options{Seed: uint64(seed), Scenario: LeadershipTransfers}); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestSim_WipedMajorityWaitsForTheServerWithData: servers that have lost their disks wait for the one that has all
// data.
func TestSim_WipedMajorityWaitsForTheServerWithData(t *testing.T) {
	first := number(t, "TROUPE_SIM_FIRST", 0)
	for seed := first; seed < first+scenarioSeeds(t, 5, 60); seed++ {
		o := Options{Seed: uint64(seed), Scenario: MajorityWiped}
		if os.Getenv("TROUPE_SIM_TRACE") != "" {
			o.Trace = func(line string) { fmt.Println(line) }
		}
		if _, err := Run(o); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestSim_RecordsWithGapsAreRefused: a server that gets records with a gap refuses them, and joins again.
func TestSim_RecordsWithGapsAreRefused(t *testing.T) {
	if sum := runScenario(t, LogGaps, 20); sum.DetectedLogGaps == 0 {
		t.Errorf("no follower detected a gap: %+v", sum)
	}
}

// TestSim_ClickHouseRequestsMatchReferenceModel: ClickHouse Keeper's requests give the same results as a model, alone
// and in multis.
func TestSim_ClickHouseRequestsMatchReferenceModel(t *testing.T) {
	if sum := runScenario(t, ClickHouse, 40); sum.KeeperWrites == 0 {
		t.Errorf("no Keeper write was applied: %+v", sum)
	}
}

// TestSim_RollingQuorumChangesAreSafe: voters, groups and weights are changed in zoo.cfg by a rolling restart, while
// servers crash.
func TestSim_RollingQuorumChangesAreSafe(t *testing.T) {
	first := number(t, "TROUPE_SIM_FIRST", 0)
	for seed := first; seed < first+scenarioSeeds(t, 8, 40); seed++ {
		o := Options{Seed: uint64(seed), Scenario: ChangedQuorumWeights}
		if os.Getenv("TROUPE_SIM_TRACE") != "" {
			o.Trace = func(line string) { fmt.Println(line) }
		}
		if _, err := Run(o); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestSim_ReconfigSurvivesCrashes: servers are added and removed at random moments, and crash meanwhile.
func TestSim_ReconfigSurvivesCrashes(t *testing.T) {
	if sum := runScenario(t, Reconfiguring, 40); sum.Reconfigs == 0 {
		t.Error("no server was added or removed")
	}
}

// TestSim_SelfManagedEnsembleConverges: self-managed servers bootstrap an ensemble, join it and leave it, despite
// unreliable DNS and lost disks.
func TestSim_SelfManagedEnsembleConverges(t *testing.T) {
	if sum := runScenario(t, SelfManagedScaling, 40); sum.Reconfigs == 0 || sum.LostDisks == 0 {
		t.Errorf("some kinds of events never occurred: %+v", sum)
	}
}

// runScenario runs a scenario with a few seeds, or longSeeds with TROUPE_LONG, and returns the summed statistics.
func runScenario(t *testing.T, s Scenario, longSeeds int) (sum Result) {
	t.Helper()
	first := number(t, "TROUPE_SIM_FIRST", 0)
	for seed := first; seed < first+scenarioSeeds(t, 8, longSeeds); seed++ {
		o := Options{Seed: uint64(seed), Scenario: s}
		if os.Getenv("TROUPE_SIM_TRACE") != "" {
			o.Trace = func(line string) { fmt.Println(line) }
		}
		r, err := Run(o)
		if err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		sum.add(r)
	}
	t.Logf("%+v", sum)
	return sum
}

func (c *ResubmissionCounts) add(o ResubmissionCounts) {
	c.All += o.All
	c.Repeated += o.Repeated
	c.LocalSession += o.LocalSession
	c.ByObserver += o.ByObserver
	c.FiveVoters += o.FiveVoters
}

package sim

import (
	"errors"
	"fmt"
	"slices"
	"testing"
)

// shownBy has a run that finds each mutation. Seed 0 finds those that are not listed.
var shownBy = map[Mutation]Options{
	VoteByCommitted:     {Seed: 79, Scenario: CrashPoints},
	LateRegistration:    {Seed: 1},
	CommitByCount:       {Seed: 1317, Scenario: CrashPoints},
	EarlyService:        {Seed: 106},
	StaleClock:          {Seed: 1, Scenario: LeaderPaused},
	SyncWithoutRound:    {Seed: 38, Scenario: DeposedLeader},
	LostLogCounts:       {Seed: 6, Scenario: WipedOne},
	TrustOldConnections: {Seed: 14, Scenario: MovingClients},
	CommitAlone:         {Seed: 33, Scenario: WipedTwo},
	RaiseEarly:          {Seed: 1, Scenario: Upgrading},
	ResumeUnconfirmed:   {Seed: 63, Scenario: MovingClients},
	ResumeEndedSessions: {Seed: 5, Scenario: MovingClients},
	KeepSyncs:           {Seed: 22},
	KeepSilentSessions:  {Seed: 13, Scenario: OneVoterPaused},
	IgnoreGroups:        {Seed: 3, Scenario: Reconfiguring},
	ForgetFormerRules:   {Seed: 1, Scenario: ChangedWeights},
	LinkAnyway:          {Seed: 45, Scenario: ChangedWeights},
	ServeReadsEarly:     {Seed: 17},
	ForgetLocalSessions: {Seed: 21},
	ForgetTerms:         {Scenario: StaleDisk},
	BootstrapAtOnce:     {Scenario: MajorityWiped},
	TrustShortLog:       {Seed: 3, Scenario: Damaged},
	GoAlone:             {Scenario: LeftAlone},
	LeadCopies:          {Scenario: TakingOver},
	ForgetVotes:         {Seed: 33, Scenario: TakingOver},
	PhantomTail:         {Seed: 1},
	ForgetTimeouts:      {Seed: 10},
	ForgetWrites:        {Seed: 6},
	KeeperEarly:         {Scenario: Upgrading},
	TrustSilence:        {Seed: 3, Scenario: SelfManagedScaling},
	KeepNumber:          {Seed: 1, Scenario: SelfManagedScaling},
	ForgetLeaving:       {Seed: 3, Scenario: SelfManagedScaling},
	ApplyEarlyCommit:    {Scenario: SlowDisks},
	CheckpointAhead:     {Seed: 4, Scenario: SlowDisks},
	ElectUnflushed:      {Seed: 30, Scenario: SlowDisks},
	LeaveEarly:          {Seed: 152, Scenario: SelfManagedScaling},

	NeverFence:           mistake(Grown, Mistake{WipeDisk, 0, true}),
	FenceBoth:            mistake(Grown, Mistake{WipeDisk, 0, true}),
	BlameWinner:          mistake(Grown, Mistake{WipeDisk, 0, true}),
	IgnoreCallers:        mistake(Grown, Mistake{WipeDisk, 0, false}),
	LeadStale:            mistake(Grown, Mistake{OldestSnapshot, 0, false}),
	StandaloneSeedsAlone: mistake(SelfManaged, Mistake{RunStandalone, 2, true}),
	DialListedOnly:       mistake(SelfManaged, Mistake{MoveAll, 0, false}),
	RestoreDropsID:       mistake(SelfManaged, Mistake{RestoreAll, 0, false}),
	TrustEqualZxids:      mistake(FromStandalone),
	DiscardForked:        {Seed: 1, Scenario: Operating, Plan: &Plan{Setup: FromStandalone, Servers: 3}},
}

func mistake(setup Setup, mistakes ...Mistake) Options {
	return Options{Scenario: Operating, Plan: &Plan{setup, 3, mistakes}}
}

// scenarioFor has the scenario in which a mutation is found soonest, if that is not the ordinary one.
var scenarioFor = map[Mutation]Scenario{
	BootstrapAtOnce:     MajorityWiped,
	LostLogCounts:       WipedOne,
	SyncWithoutRound:    DeposedLeader,
	VoteByCommitted:     CrashPoints,
	CommitAlone:         WipedTwo,
	CommitByCount:       CrashPoints,
	StaleClock:          LeaderPaused,
	TrustOldConnections: MovingClients,
	RaiseEarly:          Upgrading,
	KeeperEarly:         Upgrading,
	ResumeUnconfirmed:   MovingClients,
	ResumeEndedSessions: MovingClients,
	KeepSilentSessions:  OneVoterPaused,
	IgnoreGroups:        Reconfiguring,
	ForgetFormerRules:   ChangedWeights,
	LinkAnyway:          ChangedWeights,
	ForgetTerms:         StaleDisk,
	TrustShortLog:       Damaged,
	GoAlone:             LeftAlone,
	LeadCopies:          TakingOver,
	ForgetVotes:         TakingOver,
	AckHistoryEarly:     BrokenJoins,
	EnterEarly:          BrokenJoins,
	KeepTruncatedTail:   BrokenJoins,
	TruncateOnlyDisk:    BrokenJoins,
	HistoryWithGap:      BrokenJoins,
	TrustSilence:        SelfManagedScaling,
	KeepNumber:          SelfManagedScaling,
	LeaveEarly:          SelfManagedScaling,
	ForgetLeaving:       SelfManagedScaling,
	ApplyEarlyCommit:    SlowDisks,
	CheckpointAhead:     SlowDisks,
	ElectUnflushed:      SlowDisks,
}

// TestMutation_IsFound plants one bug at a time. The run that is known to find it must fail, and must pass without it.
// TestKnown covers the bugs of other projects.
func TestMutation_IsFound(t *testing.T) {
	for m := None + 1; m < Mutations; m++ {
		if slices.ContainsFunc(knownBugs, func(b known) bool { return b.put == m }) {
			continue
		}
		t.Run(fmt.Sprint(m), func(t *testing.T) {
			o := shownBy[m]
			o.Mutation = m
			_, err := Run(o)
			if err == nil {
				o, err = search(t, m)
			}
			t.Logf("%.300s", err)
			o.Mutation = None
			if _, err := Run(o); err != nil {
				t.Errorf("seed %d fails without it, too: %v", o.Seed, err)
			}
		})
	}
}

// finds maps each check to a mutation that violates it.
var finds = map[Check]Mutation{
	Integrity:          HistoryWithGap,
	Agreement:          PhantomTail,
	TotalOrder:         SkipWhileJoining,
	LocalPrimaryOrder:  SkipWhileJoining,
	GlobalPrimaryOrder: ForgetTerms,
	PrimaryIntegrity:   EarlyService,
	PrefixConsistency:  HistoryWithGap,
	OneLeader:          BootstrapAtOnce,
	Durability:         AckBeforeSync,
	Synchronization:    LateRegistration,
	EqualTrees:         KeepEphemerals,
	Linearizability:    SyncWithoutRound,
	Requests:           ReadAhead,
	Sessions:           StaleClock,
	Events:             LateEvents,
	Versions:           RaiseEarly,
	Members:            KeepNumber,
	Progress:           DeafToVotes,
	Soundness:          KeepTruncatedTail,
	OneGroup:           NeverFence,
	Bootstrap:          StandaloneSeedsAlone,
	SameTree:           TrustEqualZxids,
	LastCopy:           DiscardForked,
	IntactMajority:     FenceBoth,
	Remedy:             BlameWinner,
}

// TestCheck_EachFindsABug checks that every invariant detects at least one planted bug.
func TestCheck_EachFindsABug(t *testing.T) {
	for _, h := range Holds {
		t.Run(string(h.Check), func(t *testing.T) {
			m := finds[h.Check]
			for seed := range 1000 {
				o := runFor(m, seed)
				if seed == 0 && shownBy[m].Seed > 0 {
					o = shownBy[m]
					o.Mutation = m
				}
				if _, err := Run(o); slices.Contains(broken(err), h.Check) {
					t.Logf("seed %d: %.300s", o.Seed, err)
					return
				}
			}
			t.Errorf("it never finds that %v", m)
		})
	}
}

// runFor returns a run of the kind that finds a mutation soonest.
func runFor(m Mutation, seed int) Options {
	o := Options{Seed: uint64(seed), Scenario: scenarioFor[m], Mutation: m}
	if o.Plan = shownBy[m].Plan; o.Plan != nil {
		o.Scenario = Operating
	}
	return o
}

// broken returns the checks that have failed in a run.
func broken(err error) []Check {
	if f := (*Failure)(nil); errors.As(err, &f) {
		return f.Checks
	}
	return nil
}

// search looks for another seed that detects a mutation, since any change to the servers or the simulator may change
// the known seed's run.
func search(t *testing.T, m Mutation) (Options, error) {
	t.Helper()
	for seed := range 3000 {
		o := runFor(m, seed)
		if _, err := Run(o); err != nil {
			t.Logf("for shownBy, so that the next run is quicker: mutation %d, seed %d, scenario %d", m, seed, o.Scenario)
			return o, err
		}
	}
	t.Fatalf("three thousand seeds do not find it: %v", m)
	return Options{}, nil
}

//go:build integration

package sim

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"troupe/bench/tests/servertest"
)

// detectedBy maps each planted bug to the options of a run that detects it. Seed 0 detects the bugs that are not listed.
var detectedBy = map[PlantedBug]Options{
	ForgetResumedTimeouts:         {Seed: 25},
	VoteByCommitted:               {Seed: 29, Scenario: CrashAtEveryCrashPoint},
	LearnerMissesFirstProposal:    {Seed: 3},
	BeginEpochBeforeFsync:         {Seed: 4},
	RollOverBeforeFsync:           {Seed: 5},
	CommitOldEpochByMajority:      {Seed: 145, Scenario: CrashAtEveryCrashPoint},
	ServeBeforeQuorumSync:         {Seed: 156},
	ExpireSessionsAfterPause:      {Seed: 36, Scenario: LeaderPaused},
	SyncWithoutQuorumCheck:        {Seed: 11, Scenario: DeposedLeader},
	SyncCountsObserver:            {Seed: 11, Scenario: DeposedMinority},
	SyncCountsEarlierRound:        {Seed: 21, Scenario: DeposedLeader},
	SyncTakesTwoVotersForQuorum:   {Seed: 32, Scenario: DeposedMinority},
	WipedServerVotes:              {Seed: 23, Scenario: OneDiskWiped},
	ServeMovedSession:             {Seed: 3, Scenario: ReconnectingClients},
	CommitWithoutAcks:             {Seed: 6, Scenario: TwoDisksWiped},
	ResumeWithoutQuorumCheck:      {Seed: 10, Scenario: ReconnectingClients},
	ResumeEndedSessions:           {Seed: 1, Scenario: ReconnectingClients},
	RestartTimeoutsAfterPause:     {Seed: 25, Scenario: OneVoterPaused},
	IgnoreQuorumGroups:            {Seed: 5, Scenario: Reconfiguring},
	ForgetOldQuorumRules:          {Seed: 10, Scenario: ChangedQuorumWeights},
	CountVotesByOwnFile:           {Seed: 19, Scenario: Resizing},
	ServeReadsEarly:               {Seed: 7},
	ForgetLocalSessions:           {Seed: 86, Scenario: DeposedLeader},
	IgnoreEpochHistory:            {Seed: 1, Scenario: StaleDisk},
	BootstrapWithoutWaiting:       {Seed: 50, Scenario: MajorityWiped},
	VoteWithTruncatedLog:          {Seed: 2, Scenario: DiskCorruption},
	RepairWithoutQuorum:           {Seed: 2, Scenario: DamagedMajority},
	AcceptLossOnAnyServer:         {Seed: 2, Scenario: DamagedMajority},
	RepairComparesOnlyZxids:       {Scenario: RolledBackPeers},
	DiscardIntactTree:             {Seed: 1, Scenario: DamageWhileRunning},
	HealthIgnoresDisks:            {Seed: 1, Scenario: DamageWhileRunning},
	MemberRunsStandalone:          {Scenario: MemberWithStandaloneConfig},
	LeadBeforeCutover:             {Scenario: ApacheTakeover},
	ForgetApacheVoterRole:         {Seed: 28, Scenario: ApacheTakeover},
	RestartLowersAcceptedEpoch:    {Scenario: ApacheTakeover},
	RestartForgetsCutover:         {Seed: 1, Scenario: ApacheTakeover},
	FirstEpochFromLogEnd:          {Seed: 4, Scenario: ApacheTakeover},
	StartEmptyWithoutSnapshot:     {Scenario: ApacheTakeover},
	BootstrapOnDNSFailure:         {Seed: 1, Scenario: SelfManagedScaling},
	WipedServerKeepsID:            {Seed: 1, Scenario: SelfManagedScaling},
	ForgetLeaveRequest:            {Seed: 8, Scenario: SelfManagedScaling},
	ApplyBeforeNeededFsync:        {Scenario: SlowDisks},
	CheckpointAheadOfWAL:          {Seed: 2, Scenario: SlowDisks},
	IgnoreStuckParts:              {Scenario: StuckPart},
	AnswerWithoutLease:            {Seed: 3, Scenario: SlowParts},
	RenewLeasesWhenTouching:       {Seed: 4, Scenario: SlowParts},
	RenewLeasesWithoutQuorum:      {Seed: 24, Scenario: SlowParts},
	KeepSlowLeader:                {Seed: 1, Scenario: SlowLinks},
	ReplaceAnySlowLeader:          {Seed: 1, Scenario: EqualLinks},
	ElectSlowVoters:               {Seed: 4, Scenario: SlowVoters},
	IgnoreSessionClaims:           {Seed: 3, Scenario: Interruptions},
	IgnoreAbandonedSessions:       {Seed: 14, Scenario: Interruptions},
	ResubmitAppliedWrites:         {Scenario: Interruptions},
	ResubmitInReverse:             {Scenario: Interruptions},
	DisconnectWriters:             {Scenario: Interruptions},
	CloseLinksWithoutQuorum:       {Seed: 1, Scenario: Silences},
	KeepSilentLeader:              {Scenario: Silences},
	ExpireWithoutEcho:             {Seed: 1, Scenario: SlowParts},
	SendEventsWithoutTouch:        {Scenario: UnheardClients},
	RenewLeasesForEvents:          {Scenario: UnheardClients},
	ForgetFailedSyncs:             {Scenario: LargePacketsLost},
	AddUpAllPauses:                {Scenario: RepeatedPauses},
	TrustWaitingConfirmation:      {Seed: 1, Scenario: RepeatedPauses},
	ReuseStaleSyncReply:           {Seed: 5},
	IgnoreUnansweredWrites:        {Seed: 7},
	ForgetCreatedSessions:         {Seed: 29},
	LetCountersWrap:               {Scenario: ExhaustedCounters},
	ExpireSessionsWithoutQuorum:   {Seed: 1, Scenario: Silences},
	VoteBeforeWALFlush:            {Seed: 1, Scenario: SlowDisks},
	RemovedServerStopsVotingEarly: {Seed: 1097, Scenario: SelfManagedScaling},
	LearnerSkipsTruncation:        {Seed: 3},

	NeverFence:             mistake(GrownFromOneServer, OperatorError{RestoreOldestVolumeSnapshot, 0, true}),
	FenceBothSides:         mistake(GrownFromOneServer, OperatorError{WipeDisk, 0, true}),
	RemedyDiscardsData:     mistake(GrownFromOneServer, OperatorError{WipeDisk, 0, true}),
	GuessSplitBrainWinner:  mistake(Static, OperatorError{ListOtherEnsemble, 2, false}),
	HideSplitBrain:         mistake(Static, OperatorError{ReplaceFailedMachines, 0, false}),
	AdmitDuplicatesPerLink: {Seed: 5, Scenario: OperatorMistakes, OperatorPlan: staleCopyAndRollingRestart},
	CopyWaitsForItsTurn:    {Scenario: OperatorMistakes, OperatorPlan: staleCopyAndRollingRestart},
	TrustLinkedMembers:     {Scenario: OperatorMistakes, OperatorPlan: cloneOfLeader},
	OnlyLogLostWrites:      {Seed: 1, Scenario: OperatorMistakes, OperatorPlan: cloneOfLeader},
	KeepLostWritesLocal:    {Seed: 1, Scenario: OperatorMistakes, OperatorPlan: cloneOfLeader},
	SkipOwnAddress:         mistake(GrownFromOneServer, OperatorError{CloneFormerSoleVoter, 0, false}),
	ReportDeposedLeader:    {Seed: 44, Scenario: DeposedLeader},
	BootstrapDespiteProbes: mistake(GrownFromOneServer, OperatorError{WipeDisk, 0, false}),
	LeadFromStaleSnapshot: {Seed: 1, Scenario: OperatorMistakes,
		OperatorPlan: &OperatorPlan{GrownFromOneServer, 3, []OperatorError{{RestoreOldestVolumeSnapshot, 0, false}}}},
	StandaloneBootstrapsWithoutPeers: mistake(SelfManaged, OperatorError{RunStandalone, 2, true}),
	DialOnlyConfiguredAddress:        mistake(SelfManaged, OperatorError{MoveAllServers, 0, false}),
	RestoreDropsID:                   mistake(SelfManaged, OperatorError{RestoreAllServers, 0, false}),
	RestoreKeepsNoHistory: {Seed: 21, Scenario: OperatorMistakes,
		OperatorPlan: &OperatorPlan{SelfManaged, 3, []OperatorError{{RestoreOneServer, 2, false}, {WipeDisk, 0, false}}}},
	AssumeEqualZxidsMeanEqualTrees: mistake(FromStandalone),
	DiscardDivergedData:            {Seed: 7, Scenario: OperatorMistakes, OperatorPlan: rollbackBehindAPartition},
}

var staleCopyAndRollingRestart = &OperatorPlan{SelfManaged, 3, []OperatorError{{CloneServer, 2, false}, {RollingRestart, 2, false}}}

// Only the partitioned server still has the latest writes.
var rollbackBehindAPartition = &OperatorPlan{Static, 3, []OperatorError{
	{SetEnsembleSizeToOne, 2, true}, {RestoreOldestVolumeSnapshot, 0, false}, {RestoreOldestVolumeSnapshot, 1, false},
}}

var cloneOfLeader = &OperatorPlan{Static, 3, []OperatorError{{CloneAtSameAddress, 0, false}}}

func mistake(setup InitialDeployment, mistakes ...OperatorError) Options {
	return Options{Scenario: OperatorMistakes, OperatorPlan: &OperatorPlan{setup, 3, mistakes}}
}

// scenarioFor maps a planted bug to the scenario that detects it soonest. Bugs that are not listed use the scenario
// Ordinary.
var scenarioFor = map[PlantedBug]Scenario{
	BootstrapWithoutWaiting:       MajorityWiped,
	WipedServerVotes:              OneDiskWiped,
	SyncWithoutQuorumCheck:        DeposedLeader,
	SyncCountsObserver:            DeposedMinority,
	SyncCountsEarlierRound:        DeposedLeader,
	SyncTakesTwoVotersForQuorum:   DeposedMinority,
	ReportDeposedLeader:           DeposedLeader,
	ForgetLocalSessions:           DeposedLeader,
	VoteByCommitted:               CrashAtEveryCrashPoint,
	CommitWithoutAcks:             TwoDisksWiped,
	CommitOldEpochByMajority:      CrashAtEveryCrashPoint,
	ExpireSessionsAfterPause:      LeaderPaused,
	ServeMovedSession:             ReconnectingClients,
	ResumeWithoutQuorumCheck:      ReconnectingClients,
	ResumeEndedSessions:           ReconnectingClients,
	RestartTimeoutsAfterPause:     OneVoterPaused,
	IgnoreQuorumGroups:            Reconfiguring,
	ForgetOldQuorumRules:          ChangedQuorumWeights,
	CountVotesByOwnFile:           Resizing,
	IgnoreEpochHistory:            StaleDisk,
	VoteWithTruncatedLog:          DiskCorruption,
	RepairWithoutQuorum:           DamagedMajority,
	AcceptLossOnAnyServer:         DamagedMajority,
	RepairComparesOnlyZxids:       RolledBackPeers,
	DiscardIntactTree:             DamageWhileRunning,
	HealthIgnoresDisks:            DamageWhileRunning,
	MemberRunsStandalone:          MemberWithStandaloneConfig,
	LeadBeforeCutover:             ApacheTakeover,
	ForgetApacheVoterRole:         ApacheTakeover,
	RestartLowersAcceptedEpoch:    ApacheTakeover,
	RestartForgetsCutover:         ApacheTakeover,
	FirstEpochFromLogEnd:          ApacheTakeover,
	StartEmptyWithoutSnapshot:     ApacheTakeover,
	AckNewLeaderBeforeFsync:       InterruptedSyncs,
	SetCurrentEpochBeforeSync:     InterruptedSyncs,
	KeepTruncatedTail:             InterruptedSyncs,
	VoteWithTruncatedZxid:         InterruptedSyncs,
	HistoryWithGap:                InterruptedSyncs,
	BootstrapOnDNSFailure:         SelfManagedScaling,
	WipedServerKeepsID:            SelfManagedScaling,
	RemovedServerStopsVotingEarly: SelfManagedScaling,
	ForgetLeaveRequest:            SelfManagedScaling,
	ApplyBeforeNeededFsync:        SlowDisks,
	CheckpointAheadOfWAL:          SlowDisks,
	VoteBeforeWALFlush:            SlowDisks,
	IgnoreStuckParts:              StuckPart,
	AnswerWithoutLease:            SlowParts,
	RenewLeasesWhenTouching:       SlowParts,
	RenewLeasesWithoutQuorum:      SlowParts,
	ExpireWithoutEcho:             SlowParts,
	KeepSlowLeader:                SlowLinks,
	ResubmitAppliedWrites:         Interruptions,
	ResubmitInReverse:             Interruptions,
	IgnoreSessionClaims:           Interruptions,
	IgnoreAbandonedSessions:       Interruptions,
	DisconnectWriters:             Interruptions,
	CloseLinksWithoutQuorum:       Silences,
	KeepSilentLeader:              Silences,
	ExpireSessionsWithoutQuorum:   Silences,
	LetCountersWrap:               ExhaustedCounters,
	ReplaceAnySlowLeader:          EqualLinks,
	SendEventsWithoutTouch:        UnheardClients,
	RenewLeasesForEvents:          UnheardClients,
	ForgetFailedSyncs:             LargePacketsLost,
	AddUpAllPauses:                RepeatedPauses,
	TrustWaitingConfirmation:      RepeatedPauses,
	ElectSlowVoters:               SlowVoters,
}

// TestMutation_EveryPlantedBugIsDetected plants one bug at a time. The run that is known to find it must fail, and must
// pass without it. TestKnown covers the bugs of other projects.
func TestMutation_EveryPlantedBugIsDetected(t *testing.T) {
	servertest.SkipUnlessLong(t)
	for m := NoPlantedBug + 1; m < NumPlantedBugs; m++ {
		if slices.ContainsFunc(knownBugs, func(b knownBug) bool { return b.put == m }) {
			continue
		}
		t.Run(fmt.Sprint(m), func(t *testing.T) {
			o := detectedBy[m]
			o.PlantedBug = m
			_, err := Run(o)
			if err == nil {
				o, err = search(t, m)
			}
			t.Logf("%.300s", err)
			o.PlantedBug = NoPlantedBug
			if _, err := Run(o); err != nil {
				t.Errorf("seed %d also fails without the planted bug: %v", o.Seed, err)
			}
		})
	}
}

// violatedBy maps each invariant to a planted bug that violates it.
var violatedBy = map[Invariant]PlantedBug{
	Integrity:                   HistoryWithGap,
	Agreement:                   LearnerSkipsTruncation,
	TotalOrder:                  SkipCommitsDuringSync,
	LocalPrimaryOrder:           SkipCommitsDuringSync,
	GlobalPrimaryOrder:          IgnoreEpochHistory,
	PrimaryIntegrity:            ServeBeforeQuorumSync,
	PrefixConsistency:           HistoryWithGap,
	OneLeader:                   BootstrapWithoutWaiting,
	Durability:                  AckBeforeFsync,
	Synchronization:             LearnerMissesFirstProposal,
	EqualTrees:                  KeepEphemeralsDuringSync,
	Linearizability:             SyncWithoutQuorumCheck,
	RequestSemantics:            ReadOvertakesWrite,
	ExactlyOnce:                 IgnoreSessionClaims,
	ClientsStayConnected:        DisconnectWriters,
	SessionSemantics:            ExpireSessionsAfterPause,
	DisconnectBeforeExpiry:      AnswerWithoutLease,
	WatchSemantics:              WatchEventAfterReply,
	MembershipSafety:            WipedServerKeepsID,
	Liveness:                    IgnoreVotesAfterBadMessage,
	NoNeedlessElection:          CloseLinksWithoutQuorum,
	PromptFailover:              KeepSilentLeader,
	NoPanicOrDecodeError:        KeepTruncatedTail,
	NoSplitBrain:                AdmitDuplicatesPerLink,
	SplitBrainReported:          HideSplitBrain,
	LostWritesReported:          KeepLostWritesLocal,
	NoFalseAlarm:                ReportDeposedLeader,
	BystanderServes:             GuessSplitBrainWinner,
	LiveMemberKeepsItsID:        CopyWaitsForItsTurn,
	NoSecondBootstrap:           StandaloneBootstrapsWithoutPeers,
	FollowerMatchesLeader:       AssumeEqualZxidsMeanEqualTrees,
	LastCopyNeverDeleted:        DiscardDivergedData,
	SafeToStop:                  HealthIgnoresDisks,
	IntactMajorityServes:        DialOnlyConfiguredAddress,
	RepairAdviceRestoresService: RemedyDiscardsData,
}

// TestChecks_EachDetectsAPlantedBug checks that every invariant detects at least one planted bug.
func TestChecks_EachDetectsAPlantedBug(t *testing.T) {
	servertest.SkipUnlessLong(t)
	for _, h := range Invariants {
		t.Run(string(h.Invariant), func(t *testing.T) {
			m := violatedBy[h.Invariant]
			for seed := range 1000 {
				o := runFor(m, seed)
				if seed == 0 && detectedBy[m].Seed > 0 {
					o = detectedBy[m]
					o.PlantedBug = m
				}
				if _, err := Run(o); slices.Contains(violatedInvariants(err), h.Invariant) {
					t.Logf("seed %d: %.300s", o.Seed, err)
					return
				}
			}
			t.Errorf("no planted bug violates the invariant: %v", m)
		})
	}
}

// runFor returns the options for a run with the given seed and planted bug, in the scenario that detects the bug
// soonest.
func runFor(m PlantedBug, seed int) Options {
	o := Options{Seed: uint64(seed), Scenario: scenarioFor[m], PlantedBug: m}
	o.OperatorPlan = detectedBy[m].OperatorPlan
	if o.OperatorPlan != nil {
		o.Scenario = OperatorMistakes
	}
	return o
}

// violatedInvariants returns the checks that have failed in a run.
func violatedInvariants(err error) []Invariant {
	if f := (*Failure)(nil); errors.As(err, &f) {
		return f.Violated
	}
	return nil
}

// search looks for another seed that detects a planted bug. The recorded seed may stop detecting it after any change to
// the servers or the simulator.
func search(t *testing.T, m PlantedBug) (Options, error) {
	t.Helper()
	for seed := range 3000 {
		o := runFor(m, seed)
		if _, err := Run(o); err != nil {
			t.Logf("for detectedBy, so that the next run is quicker: mutation %d, seed %d, scenario %d", m, seed, o.Scenario)
			return o, err
		}
	}
	t.Fatalf("none of 3,000 seeds detects the planted bug: %v", m)
	return Options{}, nil
}

package reason

import (
	"cmp"
	"errors"
	"slices"
	"syscall"

	"troupe/cluster/health"
)

// variants has the message codes of the reasons that share their code with another. Any other reason's message has the
// reason's code.
var variants = map[Kind]string{
	QuorumSilent:            "quorum_silent",
	QuorumMayBeLost:         "quorum_may_be_lost",
	Leaderless:              "leaderless",
	PeerTimeout:             "peer_timeout",
	LeaderStillLooking:      "leader_still_looking",
	DivergedWithoutQuorum:   "diverged_without_quorum",
	StandaloneDataDiffer:    "standalone_data_differ",
	ImportedDataDiffer:      "imported_data_differ",
	OldEnsembleNeverReached: "takeover_source_never_reached",
	TakeoverSplitBrain:      "takeover_split_brain",
	ClientSawData:           "client_saw_data",
	AwaitingVoter:           "awaiting_voter",
	Fenced:                  "fenced",
	VoterWithDataSilent:     "voter_with_data_silent",
	NewestCannotLead:        "newest_cannot_lead",
	OnlyObserverHasData:     "only_observer_has_data",
	AwaitingOtherElection:   "awaiting_other_election",
	EmptyAwaitsRecovery:     "empty_awaits_recovery",
	PeerHasOtherVoters:      "peer_has_other_voters",
	ImportNeedsAll:          "import_needs_all",
	FormerVotersEmpty:       "former_voters_empty",
	RecoveredDiskCannotLead: "recovered_disk_cannot_lead",
	OtherDataThanEnsemble:   "other_data_than_ensemble",
	EarlierMigration:        "earlier_migration",
	OtherImportThanEnsemble: "other_import_than_ensemble",
}

// seeStatus takes the place of an error in a message. Its text is for the log and for 'troupe status', and may name a znode.
const seeStatus = "see 'troupe status'"

func (k Kind) messageCode() string { return cmp.Or(variants[k], k.Code()) }

func (k Kind) message(args []any) health.Message {
	isError := func(arg any) bool {
		_, is := arg.(error)
		return is
	}
	shown := slices.Clone(args)
	for i, arg := range args {
		if isError(arg) {
			shown[i] = seeStatus
		}
	}
	m := health.NewMessage(k.messageCode(), k.format(), shown...)
	for i, arg := range args {
		if isError(arg) {
			m.Fields[i] = ""
		}
	}
	return m
}

// errorMessage describes an error that has no reason in the table.
func errorMessage(err error) health.Message {
	switch {
	case errors.Is(err, syscall.ENOSPC):
		return health.NewMessage("disk_full", "the disk is full")
	case errors.Is(err, syscall.EROFS):
		return health.NewMessage("disk_read_only", "the file system is read-only")
	case errors.Is(err, syscall.EACCES):
		return health.NewMessage("disk_denied", "the server may not write its files")
	case errors.Is(err, syscall.EIO):
		return health.NewMessage("disk_io_error", "the disk reports an I/O error")
	}
	return health.NewMessage(Unknown, "the server has failed: "+seeStatus)
}

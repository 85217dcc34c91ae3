package node

import (
	"slices"

	"troupe/cluster/quorum"
	"troupe/wire"
)

// StoredIdentity is what a server's disk says about the ensemble that its data belong to.
type StoredIdentity struct {
	ClusterID   string          // "" if the server has only ever run standalone
	Members     []wire.ServerID // members of the last dynamic configuration in the tree or log, committed or not
	QuorumRules []string        // the persisted quorum rules of its static configurations
}

// MayRunStandalone reports whether a server may serve its data without peers. It must not if other members may still be
// running, since that would be a split brain. It then also returns the members, or the voters, as far as they are
// known.
func (s StoredIdentity) MayRunStandalone(self wire.ServerID) (ok bool, members []wire.ServerID, err error) {
	switch {
	case slices.ContainsFunc(s.Members, func(id wire.ServerID) bool { return id != self }):
		return false, s.Members, nil
	case len(s.Members) > 0 || s.ClusterID == "":
		return true, nil, nil
	}
	voters, err := quorum.LastMultiServerVoters(self, s.QuorumRules)
	// Without rules, the data are from a release that did not persist them, so the members are unknown.
	return err == nil && len(voters) == 0 && len(s.QuorumRules) > 0, voters, err
}

// StoredLog describes the log of a server that starts with an ensemble's configuration.
type StoredLog struct {
	StoredIdentity
	AcceptedEpoch wire.Epoch
	TrimmedZxid   wire.Zxid // zxid of the last entry that was trimmed from the log
	LogIntact     bool
	Imported      bool // the log began with a backup or an import
}

// IsCompleteStandaloneLog reports whether the log is the complete history of a standalone server. If such a log has no client write
// (see Record.IsClientWrite), the server moves its data aside and starts empty. Installing a package often starts the service
// before it is configured, and the resulting data would otherwise keep the server out of its ensemble.
func (l StoredLog) IsCompleteStandaloneLog() bool {
	return l.ClusterID == "" && len(l.QuorumRules) == 0 && l.AcceptedEpoch == 0 && l.TrimmedZxid == 0 && l.LogIntact && !l.Imported
}

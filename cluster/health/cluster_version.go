package health

import (
	"fmt"
	"slices"
	"strings"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/schema"
)

// SettleInitialVersion corrects the cluster version of an ensemble that needs only a quorum to reach
// schema.ClusterVersionOfNewEnsembles. The leader has chosen that version, but the tree gets it only with the next write.
// A leader of another release may not have chosen it: those up to 0.12.0 wait for all members.
func (r *Report) SettleInitialVersion(hasWrites bool) {
	isPinned := r.ClusterVersionHeld && r.ClusterVersion > schema.ClusterVersionFirst
	if r.ClusterVersion == 0 || r.LeaderID == wire.Nobody || isPinned || r.leaderRunsAnotherRelease() {
		return
	}
	next := uint8(schema.ClusterVersionOfNewEnsembles)
	for _, m := range r.Members {
		missedBootstrap := m.State == Down && !hasWrites
		if m.MaxClusterVersion != 0 && !missedBootstrap {
			next = min(next, m.MaxClusterVersion)
		}
	}
	r.ClusterVersion = max(r.ClusterVersion, next)
}

// SettleNewClusterVersion corrects the cluster version of a new ensemble. The tree has the version of its last write, so it has
// the first version until a write follows the moment at which all members serve. The leader has then already chosen the
// version of that write, which is the one that matters to an operator.
func (r *Report) SettleNewClusterVersion(hasWrites bool) {
	if r.ClusterVersion != schema.ClusterVersionFirst || r.FollowsZooKeeper {
		return
	}
	next := uint8(schema.MaxClusterVersion)
	if r.ClusterVersionHeld {
		if hasWrites {
			return // the data may be those of the first release
		}
		next = schema.ClusterVersionOfPreviousRelease
	}
	for _, m := range r.Members {
		if m.State != Serving {
			return
		}
		next = min(next, m.MaxClusterVersion)
	}
	r.ClusterVersion = max(r.ClusterVersion, next)
}

// VersionHolders says which members keep the ensemble below a cluster version, and why. It returns "" if none does.
func (r Report) VersionHolders(version uint8) string {
	var pinning, earlier, absent []wire.ServerID
	for _, m := range r.Members {
		if m.PinsClusterVersion {
			pinning = append(pinning, m.ID)
		}
		switch {
		case m.MaxClusterVersion != 0 && m.MaxClusterVersion < version:
			earlier = append(earlier, m.ID)
		case m.State == Down || m.State == Syncing:
			absent = append(absent, m.ID)
		}
	}
	var holders []string
	add := func(ids []wire.ServerID, why string) {
		if len(ids) > 0 {
			holders = append(holders, quorum.NameServers(ids)+" "+why)
		}
	}
	add(earlier, "with an earlier release")
	add(absent, "not serving")
	add(pinning, "with upgrade.autoFinalize=false")
	return strings.Join(holders, ", and by ")
}

// features lists what users miss below each cluster version.
var features = []struct {
	since uint8
	name  string
}{
	{since: schema.ClusterVersionReconfig, name: "SASL and certificate identities in writes (they fail with NoAuth or InvalidACL)"},
	{since: schema.ClusterVersionLocalSessions, name: "local sessions"},
	{since: schema.ClusterVersionKeeperOps, name: "ClickHouse Keeper's extensions"},
	{since: schema.ClusterVersionMemoryAlarm, name: "the protection against full memory"},
	{since: schema.ClusterVersionSubtreeRestore, name: "subtree restores and 'troupe migrate'"},
}

// WarnOfMissingFeatures adds a warning if members hold the cluster version so low that features do not work.
func (r *Report) WarnOfMissingFeatures() {
	if r.ClusterVersion == 0 || r.LeaderID == wire.Nobody {
		return
	}
	var missing []string
	for _, f := range features {
		if r.ClusterVersion < f.since {
			missing = append(missing, f.name)
		}
	}
	holders := r.VersionHolders(schema.ClusterVersionOfNewEnsembles)
	if len(missing) == 0 || holders == "" {
		return
	}
	remedy := "Run this release on every member"
	if r.ClusterVersionHeld {
		remedy += ", and then 'troupe ensemble finalize'"
	}
	if slices.ContainsFunc(r.Members, Member.isDown) {
		remedy += ". To do without a member that is down, run 'troupe ensemble finalize --allow-absent'"
	}
	r.Warnings = append(r.Warnings, fmt.Sprintf("the cluster version is held at %d by %s. Meanwhile, these features do not work: %s. %s",
		r.ClusterVersion, holders, strings.Join(missing, ", "), remedy))
}

func (m Member) isDown() bool { return m.State == Down }

// refusalAt continues the problem of a member whose last known release lacks the active cluster version. It is "" for others.
func (m Member) refusalAt(version uint8) string {
	if m.MaxClusterVersion == 0 || m.MaxClusterVersion >= version || !m.isDown() {
		return ""
	}
	return fmt.Sprintf(", and its release is refused for lack of cluster version %d: upgrade it", version)
}

// CanFinalizeWithoutAbsent is like CanFinalizeUpgrade, but disregards the members that are down.
func (r Report) CanFinalizeWithoutAbsent(version uint8) error {
	present := r
	present.Members = slices.DeleteFunc(slices.Clone(r.Members), Member.isDown)
	if err := present.CanFinalizeUpgrade(version); err != nil {
		return err
	}
	// Leaders up to 0.12.0 ignore the request, and their cluster version does not show that.
	if r.leaderRunsAnotherRelease() {
		return fmt.Errorf("the leader, server %d, runs another release than server %d: upgrade all running members first", r.LeaderID, r.ReportedBy)
	}
	return nil
}

// leaderRunsAnotherRelease compares the leader's release with that of the reporting member.
func (r Report) leaderRunsAnotherRelease() bool {
	leader, _ := r.Member(r.LeaderID)
	self, isMember := r.Member(r.ReportedBy)
	return isMember && leader.Version != self.Version
}

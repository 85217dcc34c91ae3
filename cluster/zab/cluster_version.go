package zab

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"troupe/wire"
	"troupe/wire/schema"
)

// The cluster version (schema.MaxClusterVersion) selects the rules and formats of new records. A version change needs
// no special record or epoch. Each record carries its version, so a later leader learns the active version from its log
// and snapshot.
//
// Invariant: while a member has upgrade.autoFinalize=false, only a FinalizeUpgradeRequest raises the version above that of the
// data.

// versionGate decides the cluster version of new records.
type versionGate struct {
	*tenure

	active uint8
	// announced has the highest cluster version that each server supported when it was last heard of.
	announced    map[wire.ServerID]uint8
	bootstrapped bool // this leader has bootstrapped the ensemble
}

func newVersionGate(t *tenure) versionGate {
	announced := make(map[wire.ServerID]uint8)
	maps.Copy(announced, t.o.AnnouncedVersions)
	return versionGate{tenure: t, active: t.pos.clusterVersion(), announced: announced}
}

// raise raises the cluster version to the highest one that no member can be harmed by, unless a member pins it with
// upgrade.autoFinalize=false.
func (v *versionGate) raise() {
	if v.active < v.o.ClusterVersion {
		v.active = max(v.active, min(max(v.supportedByAll(), v.initialVersion()), v.ceiling()))
	}
}

// initialVersion returns the cluster version that needs only a quorum. It is 0 for an ensemble that a release without
// that version may have begun, since an absent member may then be waiting for its turn in a rolling upgrade. A member that
// is known to run such a release keeps its place in any ensemble, also while it restarts.
func (v *versionGate) initialVersion() uint8 {
	if v.phase < broadcasting || !v.bootstrapped && !HasBootstrapMark(v.pos.ClusterID) {
		return 0
	}
	return min(schema.ClusterVersionOfNewEnsembles, v.supportedByKnown())
}

// supportedByKnown returns the highest cluster version that this server and all members that it has heard of support.
func (v *versionGate) supportedByKnown() uint8 {
	to := v.o.ClusterVersion
	for _, id := range v.config.AllServers() {
		if supported, known := v.announced[id]; known {
			to = min(to, supported)
		}
	}
	return to
}

// onJoined notes the release of a learner. Non-members are left out, so that they cannot fill the map.
func (v *versionGate) onJoined(n *learner) {
	if slices.Contains(v.config.AllServers(), n.id) {
		v.announced[n.id] = max(n.info.ClusterVersion, schema.ClusterVersionFirst)
	}
}

// bootstrap returns the cluster id of an ensemble that begins now. Only the servers that have joined have a say in its
// version: the others have nothing to lose, and are rejected if they are too old.
func (v *versionGate) bootstrap() (clusterID string) {
	v.bootstrapped = true
	maps.DeleteFunc(v.announced, func(id wire.ServerID, _ uint8) bool { return v.learners[id] == nil })
	if v.supportedByKnown() < schema.ClusterVersionOfNewEnsembles {
		return v.o.ClusterID
	}
	return withBootstrapMark(v.o.ClusterID)
}

// supportedByAll returns the highest cluster version that all members support, including observers. It is 0 while any
// member is not serving.
func (v *versionGate) supportedByAll() uint8 {
	to := v.o.ClusterVersion
	for _, id := range v.config.AllServers() {
		if id != v.o.Self {
			to = min(to, v.supportedVersion(id))
		}
	}
	return to
}

// ceiling returns the highest cluster version that may become active without an operator finalizing the upgrade.
func (v *versionGate) ceiling() uint8 {
	if v.ClusterVersionPinned() {
		return min(v.pinnedVersion(), v.o.ClusterVersion)
	}
	return v.o.ClusterVersion
}

// bootstrapMark ends the cluster id of an ensemble that has begun empty or with imported data, from release 0.6.0 on,
// unless a server that lacks schema.ClusterVersionOfNewEnsembles took part, which 0.12.0 and earlier did not check.
// The id is the only thing that all members store, and pass on to new ones, at every cluster version.
const bootstrapMark = "b007b007"

// HasBootstrapMark reports whether the ensemble with a cluster id needs only a quorum to reach
// schema.ClusterVersionOfNewEnsembles.
func HasBootstrapMark(clusterID string) bool { return strings.HasSuffix(clusterID, bootstrapMark) }

// withBootstrapMark marks a cluster id. An id that ends in 32 random digits keeps its length.
func withBootstrapMark(id string) string {
	if len(id) >= 32 {
		id = id[:len(id)-len(bootstrapMark)]
	}
	return id + bootstrapMark
}

// pinnedVersion returns the cluster version at which upgrade.autoFinalize=false pins the ensemble, which is the version of its
// data. Empty or freshly imported data has no version, and starts at the previous release's.
//
// Imported data have the first version until their first write, and so have the records of 0.12.0 and earlier until all
// members have served. Such data look like the first release's. If they cannot be, they are not pinned there, because that
// version has neither SASL identities nor reconfiguration.
func (v *versionGate) pinnedVersion() uint8 {
	postdatesFirstRelease := v.pos.Imported || v.o.PostdatesFirstRelease || HasBootstrapMark(v.pos.ClusterID)
	neverRaised := v.pos.clusterVersion() == schema.ClusterVersionFirst && postdatesFirstRelease
	if v.pos.LastZxid == 0 || neverRaised {
		return schema.ClusterVersionOfPreviousRelease
	}
	return v.pos.clusterVersion()
}

// These xids mark a FinalizeUpgradeRequest. A client cannot forge one, because the record also has no session. A leader of
// 0.12.0 or earlier takes finalizeAllowAbsentXid for an ordinary record that changes nothing.
const (
	finalizeXid            = -7
	finalizeAllowAbsentXid = -8
)

// FinalizeUpgradeRequest returns the request that finalizes an upgrade while upgrade.autoFinalize=false pins the cluster
// version. It is submitted like a client's write, on any server. Its record changes no data, and is the first of the
// new cluster version. The version stays unchanged if any member is not serving, or if any member, including the
// leader, runs an earlier release. With allowAbsent, only the connected members count.
func FinalizeUpgradeRequest(allowAbsent bool) schema.Record {
	r := schema.Record{Op: wire.OpError, Cxid: finalizeXid, Body: schema.FailedWrite{Codes: []wire.ErrorCode{wire.OK}}.Bytes()}
	if allowAbsent {
		r.Cxid = finalizeAllowAbsentXid
	}
	return r
}

func isFinalizeRequest(r *schema.Record) bool {
	return r.Op == wire.OpError && r.Session == 0 && (r.Cxid == finalizeXid || r.Cxid == finalizeAllowAbsentXid)
}

func (v *versionGate) finalize(request *schema.Record) {
	supported := v.supportedByAll()
	if request.Cxid == finalizeAllowAbsentXid {
		supported = v.limitToConnected(v.o.ClusterVersion)
	}
	if supported == v.o.ClusterVersion {
		v.active = max(v.active, v.o.ClusterVersion)
	}
}

// supportedByConnected returns the highest cluster version that all connected members support, serving or not, and that
// upgrade.autoFinalize=false does not block. A reconfiguration that needs this version activates it once the request
// has been authorized. From then on, members that were down and return with an older release are rejected.
func (v *versionGate) supportedByConnected() uint8 {
	return max(v.active, v.limitToConnected(v.ceiling()))
}

// limitToConnected lowers a cluster version to the highest one that all connected members support.
func (v *versionGate) limitToConnected(to uint8) uint8 {
	for _, id := range v.config.AllServers() {
		if n := v.learners[id]; n != nil {
			to = min(to, max(n.info.ClusterVersion, schema.ClusterVersionFirst))
		}
	}
	return to
}

// ProposalClusterVersion returns the cluster version of new records. If that is lower than this server supports,
// earlier lists the members that run an older binary, and absent those that are not serving.
func (l *Leader) ProposalClusterVersion() (clusterVersion uint8, earlier, absent []wire.ServerID) {
	if l.version.active >= l.o.ClusterVersion {
		return l.version.active, nil, nil
	}
	for _, id := range l.config.AllServers() {
		switch v := l.supportedVersion(id); {
		case id == l.o.Self || v >= l.o.ClusterVersion:
		case v == 0:
			absent = append(absent, id)
		default:
			earlier = append(earlier, id)
		}
	}
	return l.version.active, earlier, absent
}

// UnsupportedVersionReason returns why a server must be rejected, given the highest cluster version that it supports and the
// ensemble's active one. It returns "" if the server may join. An outdated server would apply records by different
// rules.
func UnsupportedVersionReason(id wire.ServerID, supported, clusterVersion uint8) string {
	if clusterVersion <= max(supported, schema.ClusterVersionFirst) {
		return ""
	}
	return fmt.Sprintf("server %d runs an earlier release of Troupe, which cannot read the ensemble's records "+
		"(cluster version %d; it supports up to %d): upgrade that server; it can keep its data", id, clusterVersion, max(supported, schema.ClusterVersionFirst))
}

// AppliedClusterVersion returns the cluster version of the last record that has been applied.
func (l *Leader) AppliedClusterVersion() uint8 { return l.pipeline.state.clusterVersion }

// AppliedClusterVersion returns the cluster version of the last record that has been applied.
func (f *Follower) AppliedClusterVersion() uint8 { return f.state.clusterVersion }

package sim

import (
	"slices"
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/schema"
)

// In some runs, servers temporarily run a model of release 838eb4d. It supports only schema.ClusterVersionFirst,
// applies every record by the rules of that version, and refuses to start if its disk has records of a later one.

// newerACL is an ACL that cluster version 1 rejects and later versions accept. The tree therefore shows under which
// version's rules a record was applied.
var newerACL = []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "ip", ID: "::1"}}}

// planUpgrades starts all servers with the old binary, and upgrades each at a random time. Some are rolled back for a
// while, and one may never be upgraded.
func (w *world) planUpgrades() {
	stays := -1
	if w.oneIn(3) {
		stays = w.rnd.IntN(len(w.nodes))
	}
	for i, n := range w.nodes {
		n.installedVersion = schema.ClusterVersionFirst
		w.neverUpgraded = append(w.neverUpgraded, i == stays)
		if i == stays {
			continue
		}
		at := w.randBetween(w.params.faultsFrom, w.params.faultsUntil)
		w.at(at, func() { w.install(n, schema.MaxClusterVersion) })
		if w.oneIn(3) {
			back := at + w.randUpTo(4*time.Second)
			w.at(back, func() { w.install(n, schema.ClusterVersionFirst) })
			w.at(back+w.randUpTo(4*time.Second), func() { w.install(n, schema.MaxClusterVersion) })
		}
	}
}

// install replaces a server's binary, and restarts it.
func (w *world) install(n *node, program uint8) {
	w.tracef("INSTALLS %d on %d", program, n.id)
	n.installedVersion = program
	w.restart(n)
}

// restart stops a server briefly, gracefully or by a crash.
func (w *world) restart(n *node) {
	d := w.randUpTo(500 * time.Millisecond)
	w.healed = max(w.healed, w.now+d+time.Second)
	if w.oneIn(2) && n.alive && n.pauseCount == 0 && !n.machine.ShuttingDown() {
		gracefulRestart(w, n, d)
	} else {
		n.crashFor(d, false)
	}
}

// upgradeAll upgrades all servers that are to be upgraded, and reports whether there were any.
func (w *world) upgradeAll() bool {
	// If a quorum was upgraded before the bootstrap, the ensemble rejects the old binary, and asks for its upgrade.
	if slices.ContainsFunc(w.nodes, func(n *node) bool { return zab.HasBootstrapMark(n.disk.ensemble) }) {
		clear(w.neverUpgraded)
	}
	missing := false
	for i, n := range w.nodes {
		if min(n.maxVersion, n.installedVersion) < schema.MaxClusterVersion && !w.neverUpgraded[i] {
			w.install(n, schema.MaxClusterVersion)
			missing = true
		}
	}
	return missing
}

// binaryRefusesStart reports whether a binary refuses to start on this disk, because the disk has records of a later cluster
// version than the binary supports. The operator then reinstalls the newer binary.
func (d *disk) binaryRefusesStart(program uint8) bool {
	newest := d.state.tree.ClusterVersion()
	for _, e := range d.log.entries[d.log.indexAfter(d.state.zxid):] {
		newest = max(newest, e.record.ClusterVersion)
	}
	return newest > program
}

// asSeenByBinary returns a record as this server's binary interprets it.
func (n *node) asSeenByBinary(r *schema.Record) *schema.Record {
	if r.ClusterVersion <= n.maxVersion && n.maxVersion < schema.ClusterVersionKeeperOps && isKeeperRecord(r) { // the binary cannot decode the request
		refused := *r
		refused.Op, refused.Body, refused.Request = wire.OpError, schema.FailedWrite{Codes: []wire.ErrorCode{wire.Unimplemented}}.Bytes(), nil
		return &refused
	}
	if r.ClusterVersion <= n.maxVersion {
		return r
	}
	if n.w.o.PlantedBug != RaiseClusterVersionEarly { // under this planted bug, leave the detection to the comparison of trees
		n.w.fail(MixedVersionCompatibility, "%v applies %v of cluster version %d, but supports only up to version %d",
			n, r.Zxid, r.ClusterVersion, n.maxVersion)
	}
	seen := *r
	seen.ClusterVersion = n.maxVersion
	return &seen
}

// checkVersion checks at the end of a run that the new cluster version is active if and only if all servers support it.
// The first record after all servers serve activates it; if there may be no such record, nothing is checked.
func (w *world) checkVersion() {
	if w.written < w.joined+time.Second {
		return
	}
	want := uint8(schema.MaxClusterVersion)
	for i, n := range w.nodes {
		if n.maxVersion < want && w.neverUpgraded[i] {
			want = n.maxVersion
		}
	}
	for _, n := range w.nodes {
		if n.tree.ClusterVersion() != want {
			w.fail(MixedVersionCompatibility, "%v has records of cluster version %d at the end, want %d", n, n.tree.ClusterVersion(), want)
		}
	}
}

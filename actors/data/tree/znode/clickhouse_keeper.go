package znode

import (
	"strings"

	"troupe/wire"
	"troupe/wire/schema"
)

// virtualRoot is the parent of ClickHouse Keeper's virtual paths, whose content the server generates. An earlier
// release, or an Apache ZooKeeper during a migration, may have stored real znodes at these paths. Those znodes are
// shadowed (hidden from clients), because they could announce another server's features.
const virtualRoot = "/keeper"

// The paths of ClickHouse Keeper's virtual znodes, whose content the server generates.
const (
	KeeperFeatureFlagsPath     = wire.FeaturesPath
	APIVersionPath             = virtualRoot + "/api_version"
	MaxRequestSizePath         = virtualRoot + "/max_request_size"
	KeeperConfigPath           = virtualRoot + "/config"
	KeeperAvailabilityZonePath = virtualRoot + "/availability_zone"
)

// KeeperVirtualPaths lists the paths below /keeper whose content the server generates.
var KeeperVirtualPaths = []string{KeeperFeatureFlagsPath, APIVersionPath, MaxRequestSizePath, KeeperConfigPath, KeeperAvailabilityZonePath}

// IsKeeperVirtualPath reports whether a path is one of ClickHouse Keeper's virtual znodes, whose content the server generates.
func IsKeeperVirtualPath(path string) bool {
	if !strings.HasPrefix(path, virtualRoot+"/") {
		return false
	}
	switch path {
	case KeeperFeatureFlagsPath, APIVersionPath, MaxRequestSizePath, KeeperConfigPath, KeeperAvailabilityZonePath:
		return true
	}
	return false
}

// CountHiddenByVirtualPaths counts the stored znodes that Keeper's virtual paths hide from clients. It returns how many are
// descendants of the given path, and how many are its direct children.
func (t *Tree) CountHiddenByVirtualPaths(parent string) (all, children int) {
	parent = normalizeRoot(parent)
	if parent != "/" && parent != virtualRoot {
		return 0, 0
	}
	if z, _ := t.Lookup(virtualRoot); z == nil {
		return 0, 0
	}
	for _, path := range KeeperVirtualPaths {
		if z, _ := t.Lookup(path); z != nil {
			all++
		}
	}
	if parent == virtualRoot {
		children = all
	}
	return all, children
}

// validPath reports whether a path is well formed. Records with FlagKeeperClient follow ClickHouse Keeper's rules, and all
// others follow ZooKeeper's.
func (e *evaluation) validPath(path string) bool {
	if e.rec.Flags&schema.FlagKeeperClient != 0 {
		return wire.ValidKeeperPath(path)
	}
	return wire.ValidPath(path)
}

// isReservedPath reports whether a path is virtual, so that clients cannot write it.
func (e *evaluation) isReservedPath(path string) bool {
	return IsKeeperVirtualPath(path) && e.rec.ClusterVersion >= schema.ClusterVersionKeeperOps && e.rec.Flags&schema.FlagFromZooKeeper == 0
}

// removeShadowed removes the children of /keeper if all of them are hidden by virtual paths, so that they do not
// prevent its deletion. It reports whether it removed them.
func (e *evaluation) removeShadowed(path string, children int) bool {
	if path != virtualRoot || e.rec.ClusterVersion < schema.ClusterVersionKeeperOps || e.rec.Flags&schema.FlagFromZooKeeper != 0 {
		return false
	}
	for _, path := range KeeperVirtualPaths {
		if z, below := e.lookup(path); z != nil && below == 0 {
			children--
		}
	}
	if children > 0 {
		return false
	}
	for _, path := range KeeperVirtualPaths {
		if z, _ := e.lookup(path); z != nil {
			e.removeNode(path, z)
		}
	}
	return true
}

// keeperOp evaluates one of ClickHouse Keeper's additional operations.
func (e *evaluation) keeperOp(req wire.Request) wire.ErrorCode {
	if e.rec.ClusterVersion < schema.ClusterVersionKeeperOps {
		return e.fail(wire.Unimplemented, notInItsRules)
	}
	switch q := req.(type) {
	case *wire.CheckNotExists:
		return e.checkNotExists(q)
	case *wire.CheckStat:
		return e.checkStat(q)
	case *wire.TryRemove:
		return e.tryRemove(q)
	case *wire.RemoveRecursive:
		return e.removeRecursive(q)
	}
	return wire.Unimplemented
}

// recordNoOp adds op's position to Txn.NoOps if op is a ClickHouse Keeper operation that changed nothing. before is the
// number of changes that the transaction had before op.
func (e *evaluation) recordNoOp(op wire.Request, position, before int) {
	if len(e.changes) == before && len(e.deferredRemovals) == 0 && op.Op().OfKeeper() {
		e.noOps = append(e.noOps, position)
	}
}

func (e *evaluation) checkNotExists(q *wire.CheckNotExists) wire.ErrorCode {
	if code := e.checkPath(q.Path); code != wire.OK {
		return code
	}
	z, _ := e.lookup(q.Path)
	if z == nil {
		return wire.OK
	}
	if code := e.checkACL(q.Path, z, wire.PermRead); code != wire.OK {
		return code
	}
	if versionFits(z.Version, q.Version) {
		return wire.NodeExists
	}
	return wire.OK
}

func (e *evaluation) checkStat(q *wire.CheckStat) wire.ErrorCode {
	if _, code := e.check(&wire.Check{Path: q.Path, Version: q.Version}); code != wire.OK {
		return code
	}
	z, children := e.lookup(q.Path)
	if !statMatches(z.Stat(children), q.Stat) {
		return wire.BadVersion
	}
	return wire.OK
}

// statMatches reports whether a Stat has the wanted values. -1 matches any value.
func statMatches(have, want wire.Stat) bool {
	fits := func(have, want int64) bool { return want == -1 || want == have }
	return fits(int64(have.Czxid), int64(want.Czxid)) && fits(int64(have.Mzxid), int64(want.Mzxid)) && fits(int64(have.Pzxid), int64(want.Pzxid)) &&
		fits(have.Ctime, want.Ctime) && fits(have.Mtime, want.Mtime) && fits(int64(have.EphemeralOwner), int64(want.EphemeralOwner)) &&
		versionFits(have.Version, want.Version) && versionFits(have.Cversion, want.Cversion) && versionFits(have.Aversion, want.Aversion) &&
		versionFits(have.DataLength, want.DataLength) && versionFits(have.NumChildren, want.NumChildren)
}

// tryRemove is like delete, but does nothing if the znode is missing, has another version, or has children.
func (e *evaluation) tryRemove(q *wire.TryRemove) wire.ErrorCode {
	_, code := e.delete(&wire.Delete{Path: q.Path, Version: q.Version})
	switch code {
	case wire.NoNode, wire.BadVersion, wire.NotEmpty:
		e.cause = Cause{}
		return wire.OK
	}
	return code
}

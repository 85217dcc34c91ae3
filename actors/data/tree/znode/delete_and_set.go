package znode

import (
	"cmp"
	"strings"

	"troupe/wire"
	"troupe/wire/schema"
)

// IsBuiltIn reports whether path is one of the znodes that every tree has and that cannot be deleted.
func IsBuiltIn(path string) bool {
	return path == "/" || path == systemPath || path == quotaPath || path == ConfigPath
}

// delete evaluates a delete request. Like ZooKeeper, it checks the parent before the znode itself.
func (e *evaluation) delete(q *wire.Delete) (wire.Body, wire.ErrorCode) {
	if q.Path == wire.NullPath {
		return nil, wire.MarshallingError
	}
	slash := strings.LastIndexByte(q.Path, '/')
	if slash < 0 || strings.IndexByte(q.Path, 0) >= 0 {
		return nil, e.fail(wire.BadArguments, invalidPath)
	}
	if IsBuiltIn(q.Path) {
		return nil, e.fail(wire.BadArguments, builtInZnode)
	}
	parent, _ := e.lookup(q.Path[:slash])
	if parent == nil {
		return nil, wire.NoNode
	}
	if code := e.checkACL(cmp.Or(q.Path[:slash], "/"), parent, wire.PermDelete); code != wire.OK {
		return nil, code
	}
	z, children := e.lookup(q.Path)
	switch {
	case z == nil:
		return nil, wire.NoNode
	case !e.checkVersion(z.Version, q.Version):
		return nil, wire.BadVersion
	case children > 0 && !e.removeShadowed(q.Path, children):
		return nil, wire.NotEmpty
	}
	e.removeNode(q.Path, z)
	return nil, wire.OK
}

// removeNode emits the removal of a node without children.
func (e *evaluation) removeNode(path string, z *schema.Znode) {
	parentPath, name := wire.SplitPath(path)
	e.grownBytes -= nodeOverheadBytes + len(name) + len(z.Data)
	parent, children := e.lookup(parentPath)
	quota := e.quotaOf(path)
	if parent.Pzxid == e.rec.Zxid && e.overlay != nil { // an earlier operation has already updated the parent's pzxid
		e.overlay[parentPath] = overlayNode{parent, children - 1}
	} else {
		shrunk := *parent
		shrunk.Pzxid = e.rec.Zxid
		e.emit(Change{ChangeMetadata, parentPath, &shrunk}, children-1)
	}
	e.emit(Change{ChangeDelete, path, z}, 0)
	e.countQuota(quota, -int64(len(z.Data)), -1)
}

func (e *evaluation) setData(q *wire.SetData) (wire.Body, wire.ErrorCode) {
	if code := e.checkPath(q.Path); code != wire.OK {
		return nil, code
	}
	z, children := e.lookup(q.Path)
	if z == nil {
		return nil, wire.NoNode
	}
	if code := e.checkACL(q.Path, z, wire.PermWrite); code != wire.OK {
		return nil, code
	}
	if q.Path == ConfigPath && isMembership(z) {
		return nil, e.fail(wire.BadArguments, "the membership may change only by a reconfig")
	}
	grown := int64(len(q.Data) - len(z.Data))
	if code := e.checkQuota(q.Path, grown, 0); code != wire.OK {
		return nil, code
	}
	if !e.checkVersion(z.Version, q.Version) {
		return nil, wire.BadVersion
	}
	if code := e.accountGrowth(int(grown)); code != wire.OK {
		return nil, code
	}
	next := *z
	next.Data, next.Version = q.Data, e.nextVersion(z.Version)
	next.Mzxid, next.Mtime = e.rec.Zxid, e.rec.Time
	e.emit(Change{ChangeSetData, q.Path, &next}, children)
	e.countQuota(e.quotaOf(q.Path), grown, 0)
	return &wire.StatReply{Stat: next.Stat(children)}, wire.OK
}

func (e *evaluation) setACL(q *wire.SetACL) (wire.Body, wire.ErrorCode) {
	if code := e.checkPath(q.Path); code != wire.OK {
		return nil, code
	}
	acl, code := e.fixACL(q.ACL)
	if code != wire.OK {
		return nil, code
	}
	z, children := e.lookup(q.Path)
	if z == nil {
		return nil, wire.NoNode
	}
	if code := e.checkACL(q.Path, z, wire.PermAdmin); code != wire.OK {
		return nil, code
	}
	if !e.checkVersion(z.Aversion, q.Version) {
		return nil, wire.BadVersion
	}
	if code := e.accountGrowth(aclSize(acl) - aclSize(*z.ACL)); code != wire.OK {
		return nil, code
	}
	next := *z
	next.ACL, next.Aversion = &acl, e.nextVersion(z.Aversion)
	e.emit(Change{ChangeMetadata, q.Path, &next}, children)
	return &wire.StatReply{Stat: next.Stat(children)}, wire.OK
}

func (e *evaluation) check(q *wire.Check) (wire.Body, wire.ErrorCode) {
	if code := e.checkPath(q.Path); code != wire.OK {
		return nil, code
	}
	z, _ := e.lookup(q.Path)
	if z == nil {
		return nil, wire.NoNode
	}
	if code := e.checkACL(q.Path, z, wire.PermRead); code != wire.OK {
		return nil, code
	}
	if !e.checkVersion(z.Version, q.Version) {
		return nil, wire.BadVersion
	}
	return nil, wire.OK
}

// deleteContainer deletes a container or TTL node that the server has found empty or expired, unless it
// was written, replaced or given a child since.
func (e *evaluation) deleteContainer(q *wire.DeleteContainer) (wire.Body, wire.ErrorCode) {
	z, children := e.lookup(q.Path)
	switch {
	case z == nil:
		return nil, wire.NoNode
	case z.Kind != wire.Container && z.Kind != wire.TTL:
		return nil, wire.BadArguments
	case z.Czxid != q.Czxid || z.Mtime != q.Mtime:
		return nil, wire.BadVersion
	case children > 0:
		return nil, wire.NotEmpty
	}
	e.removeNode(q.Path, z)
	return nil, wire.OK
}

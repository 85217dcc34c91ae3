package responder

import (
	"bytes"
	"slices"
	"time"

	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// inspector answers the queries of operators and of the leader. It changes neither the tree nor a connection.
type inspector struct {
	tree              *znode.Tree
	watches           *watch.Table
	view              *clientView
	table             *connTable
	chunker           *chunker
	opCounters        *opCounters
	audit             *auditor // nil if records are not audited
	containerAgeStart int64    // the earliest time from which an unused container's age counts
}

type (
	// Inspect asks for a znode on behalf of an admin API user, who has no session.
	Inspect struct {
		Path string
		Auth []wire.ID // identities of the user
		// CheckUserInAnyACL also asks whether the user is named in any ACL of the tree.
		CheckUserInAnyACL bool
		// CheckReadAll also asks whether the user may read every znode.
		CheckReadAll bool
		// OmitChildren leaves out the names of the children, which are expensive to copy if there are many.
		OmitChildren bool
		// Summarize has the names of the children whose summaries are wanted.
		Summarize []string
		// MaxWatchers, if not 0, asks only for the watches that cover the path, and for at most this many.
		MaxWatchers int
		// Batch, if not empty, asks for these znodes instead of Path. The reply ends after about maxInspectBatchBytes.
		Batch []string
	}
	// InspectResult is the reply to an admin API request for a znode (Inspect). It contains the znode if Code is OK.
	InspectResult struct {
		Code        wire.ErrorCode
		IsKnownUser bool
		CanReadAll  bool
		Data        []byte
		Stat        wire.Stat
		Children    []string // names of the children, unsorted
		ACL         []wire.ACL
		// Permissions are the operations that Inspect.Auth may perform on the znode. Unlike in an ACL, PermDelete means
		// deleting the znode itself, not its children.
		Permissions  wire.Perm
		Kind         wire.NodeKind
		TTL          time.Duration
		NextSequence int32          // the number of the next sequential child
		Summaries    []ChildSummary // one for each name in Inspect.Summarize
		Watchers     Watchers
		Batch        []*InspectResult // for the first paths in Inspect.Batch, and at least for one
	}
)

// Inspect reads a znode with the permissions of m.Auth, without counting it as a read. It shows what is stored, even at
// the paths of virtual znodes.
func (ins *inspector) Inspect(m *Inspect) *InspectResult {
	if m.MaxWatchers > 0 {
		return &InspectResult{Watchers: ins.watchersOf(m.Path, m.MaxWatchers)}
	}
	if len(m.Batch) > 0 {
		return &InspectResult{Batch: ins.inspectBatch(m)}
	}
	f := &InspectResult{}
	if m.CheckReadAll {
		f.CanReadAll = ins.tree.CanReadAll(m.Auth)
	}
	if m.CheckUserInAnyACL {
		f.IsKnownUser = slices.ContainsFunc(m.Auth, func(id wire.ID) bool { return id.Scheme == "super" || ins.tree.ACLMentions(id, m.Path) })
	}
	var z schema.Znode
	var children int
	children, f.Code = ins.view.lookupStored(m.Path, wire.PermRead, m.Auth, &z)
	if f.Code != wire.OK {
		return f
	}
	f.Data, f.Stat, f.ACL = bytes.Clone(ins.view.data(m.Path, &z)), ins.view.stat(m.Path, &z, children), *z.ACL
	f.Kind, f.NextSequence, f.Summaries = z.Kind, z.ChildrenCreated, ins.summarizeChildren(m)
	if z.Kind == wire.TTL {
		f.TTL = time.Duration(z.OwnerOrTTL) * time.Millisecond
	}
	if !m.OmitChildren {
		names, _ := ins.tree.Children(m.Path)
		f.Children = slices.Clone(names)
	}
	if ins.view.showsStaticConfig(m.Path, &z) {
		f.Data = []byte(ins.view.config)
	}
	f.Permissions = ins.permissionsOf(m.Path, m.Auth)
	return f
}

// maxInspectBatchBytes limits how much a batch copies while clients wait.
const maxInspectBatchBytes = 256 << 10

func (ins *inspector) inspectBatch(m *Inspect) (batch []*InspectResult) {
	for size := 0; len(batch) < len(m.Batch) && size < maxInspectBatchBytes; {
		found := ins.Inspect(&Inspect{Path: m.Batch[len(batch)], Auth: m.Auth})
		batch = append(batch, found)
		size += len(found.Data)
		for _, name := range found.Children {
			size += len(name)
		}
	}
	return batch
}

// permissionsOf returns the permissions that the identities in auth have on a znode.
func (ins *inspector) permissionsOf(path string, auth []wire.ID) (all wire.Perm) {
	var z schema.Znode
	for _, perm := range []wire.Perm{wire.PermRead, wire.PermWrite, wire.PermCreate, wire.PermAdmin} {
		if _, code := ins.view.lookupStored(path, perm, auth, &z); code == wire.OK {
			all |= perm
		}
	}
	parent, _ := wire.SplitPath(path)
	if _, code := ins.view.lookupStored(parent, wire.PermDelete, auth, &z); code == wire.OK && !znode.IsBuiltIn(path) {
		all |= wire.PermDelete
	}
	return all
}

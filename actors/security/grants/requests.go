package grants

import (
	"slices"
	"strings"

	"troupe/wire"
)

// Requirement returns the rights that a single operation needs, and on which path. It needs none if its reply shows no
// znode, or is filtered. The operations of a multi or a multiRead are checked one by one.
func Requirement(request wire.Request) (path string, needed Rights) {
	switch q := request.(type) {
	case *wire.Ping, *wire.Sync, *wire.WhoAmI, *wire.Auth, *wire.Sasl, *wire.CloseSession, *wire.MultiRead, *wire.GetEphemerals:
		return "", 0
	case *wire.SetWatches, *wire.AddWatch: // ZooKeeper never refuses them, and Curator would repeat an addWatch without a pause
		return "", 0
	case *wire.Watches:
		if q.Kind == wire.OpRemoveWatches {
			return "", 0
		}
		return q.Path, Stat // whether a watch is still set shows whether its znode has changed
	case *wire.Exists:
		return q.Path, Stat
	case *wire.GetACL:
		return q.Path, Stat
	case *wire.GetData:
		return q.Path, Read
	case *wire.GetChildren:
		return q.Path, Read
	case *wire.ListChildren:
		return q.Path, Read
	case *wire.Check:
		return q.Path, Read
	case *wire.ListRecursive, *wire.GetAllChildrenNumber, *wire.GetNodeKind, *wire.CheckStat, *wire.CheckNotExists:
		return wire.PathOf(q), Read
	case *wire.Create:
		return createRequirement(q)
	case *wire.SetData:
		return q.Path, Write
	case *wire.Delete:
		return q.Path, Write
	case *wire.SetACL, *wire.TryRemove, *wire.RemoveRecursive, *wire.RaiseVersions:
		return wire.PathOf(q), Write
	case *wire.Reconfig:
		return configPath, Write
	}
	return wire.PathOf(request), unruled
}

func createRequirement(q *wire.Create) (path string, needed Rights) {
	switch {
	case q.Mode.Sequential(): // a sequential /app is /app0000000001, so the parent decides
		if slash := strings.LastIndexByte(q.Path, '/'); slash >= 0 {
			return q.Path[:max(slash, 1)], Write
		}
		return q.Path, Write
	case q.Mode.Ephemeral(), !q.Mode.Valid():
		return q.Path, Write
	}
	return q.Path, Create
}

// EventRequirement returns the rights that a client needs on the path of a watch event.
func EventRequirement(t wire.EventType) Rights {
	if t == wire.EventNodeChildrenChanged {
		return Read
	}
	return Stat
}

// Refusal says which grant a write lacks.
type Refusal struct {
	Index  int // of the operation in a multi
	Path   string
	Needed Rights
}

// AdmitWrite returns the request that is ordered for a write, or else why the write is refused.
//
// That is another request if the write creates an ancestor of the client's grants. Other teams may need the same ancestor,
// and its creator could lock them out with its ACL, or let it expire. So an ancestor is always persistent, empty and open,
// and only the grants protect it.
func (t *Table) AdmitWrite(ids []wire.ID, request wire.Request) (wire.Request, *Refusal) {
	multi, isMulti := request.(*wire.Multi)
	if !isMulti {
		return t.admitOperation(ids, request)
	}
	admitted := multi
	for i, op := range multi.Ops {
		replacement, refusal := t.admitOperation(ids, op)
		if refusal != nil {
			refusal.Index = i
			return nil, refusal
		}
		if replacement == op {
			continue
		}
		if admitted == multi {
			admitted = &wire.Multi{Ops: slices.Clone(multi.Ops)}
		}
		admitted.Ops[i] = replacement
	}
	return admitted, nil
}

func (t *Table) admitOperation(ids []wire.ID, op wire.Request) (wire.Request, *Refusal) {
	path, needed := Requirement(op)
	switch {
	case needed == Create && t.Allows(ids, path, Write):
		return op, nil
	case !t.Allows(ids, path, needed):
		return nil, &Refusal{Path: path, Needed: needed}
	case needed != Create:
		return op, nil
	}
	kind := op.Op()
	if kind == wire.OpCreateContainer || kind == wire.OpCreateTTL {
		kind = wire.OpCreate2 // it has the same reply
	}
	return &wire.Create{Kind: kind, Path: path, Data: []byte{}, ACL: wire.OpenACL, Mode: wire.ModePersistent}, nil
}

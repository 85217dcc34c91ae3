//go:build integration

package clickhouse

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"troupe/wire"
)

// node is a znode in the reference model, with the permissions that the client has on it.
type node struct {
	data      string
	version   int32
	ephemeral bool
	may       wire.Perm
}

// model is a plain reference implementation of ClickHouse Keeper's requests. All of its znodes are below one root,
// which has a quota.
type model struct {
	nodes  map[string]node
	used   int      // znode count before the current request, against which a multi's quota is checked
	events []string // the events that a recursive watch should receive
	audit  []string // the successful operations that the audit log should contain
}

const (
	top   = "/m"
	quota = 9
)

// below returns the sorted paths of a znode's descendants, or only of its children.
func (m *model) below(of string, all bool) (paths []string) {
	for _, p := range slices.Sorted(maps.Keys(m.nodes)) {
		if strings.HasPrefix(p, of+"/") && (all || path.Dir(p) == of) {
			paths = append(paths, p)
		}
	}
	return paths
}

func (m *model) stat(p string) wire.Stat {
	n := m.nodes[p]
	s := wire.Stat{Version: n.version, DataLength: int32(len(n.data)), NumChildren: int32(len(m.below(p, false)))}
	if n.ephemeral {
		s.EphemeralOwner = 1
	}
	return s
}

// need checks that a znode exists and grants a permission.
func (m *model) need(p string, perm wire.Perm) wire.ErrorCode {
	switch n, there := m.nodes[p]; {
	case !there:
		return wire.NoNode
	case n.may&perm == 0:
		return wire.NoAuth
	}
	return wire.OK
}

func (m *model) fits(p string, version int32) bool {
	return version == -1 || version == m.nodes[p].version
}

// request applies a client request, which may be a multi, to the model.
func (m *model) request(req wire.Request) (wire.ErrorCode, wire.Body) {
	m.used = len(m.nodes)
	r := &wire.MultiReply{}
	switch q := req.(type) {
	case *wire.MultiRead:
		for _, op := range q.Ops {
			result := wire.Result{Op: op.Op()}
			result.Err, result.Body = m.do(op)
			if result.Err != wire.OK {
				result.Op = wire.OpError
			}
			r.Results = append(r.Results, result)
		}
	case *wire.Multi:
		before := model{maps.Clone(m.nodes), m.used, m.events, m.audit}
		for i, op := range q.Ops {
			code, body := m.do(op)
			if code != wire.OK {
				*m = before
				r.Results = slices.Concat(slices.Repeat([]wire.Result{{Op: wire.OpError}}, i), []wire.Result{{Op: wire.OpError, Err: code}},
					slices.Repeat([]wire.Result{{Op: wire.OpError, Err: wire.RuntimeInconsistency}}, len(q.Ops)-i-1))
				break
			}
			r.Results = append(r.Results, wire.Result{Op: op.Op(), Body: body})
		}
	default:
		return m.do(req)
	}
	return wire.OK, r
}

// do applies a single operation to the model.
func (m *model) do(req wire.Request) (wire.ErrorCode, wire.Body) {
	p := wire.PathOf(req)
	readable := m.need(p, wire.PermRead)
	switch q := req.(type) {
	case *wire.Create:
		return m.create(q), &wire.PathReply{Path: p}
	case *wire.SetData:
		return m.set(q), &wire.StatReply{Stat: m.stat(p)}
	case *wire.TryRemove:
		return m.remove(p, "delete", func(family []string) (bool, wire.ErrorCode) { return len(family) == 1 && m.fits(p, q.Version), wire.OK }), nil
	case *wire.RemoveRecursive:
		return m.remove(p, "deleteRecursive", func(family []string) (bool, wire.ErrorCode) { return m.removable(family, q.Limit) }), nil
	case *wire.CheckNotExists:
		if readable == wire.OK && m.fits(p, q.Version) {
			return wire.NodeExists, nil
		}
		if readable == wire.NoAuth {
			return readable, nil
		}
		return wire.OK, nil
	case *wire.CheckStat:
		if readable == wire.OK && (!m.fits(p, q.Version) || q.Stat.NumChildren != -1 && q.Stat.NumChildren != m.stat(p).NumChildren) {
			return wire.BadVersion, nil
		}
		return readable, nil
	case *wire.Exists:
		return readable, &wire.StatReply{Stat: m.stat(p)}
	case *wire.GetData:
		return readable, &wire.DataReply{Data: []byte(m.nodes[p].data), Stat: m.stat(p)}
	case *wire.ListChildren:
		if readable != wire.OK {
			return readable, nil
		}
		return m.list(q)
	case *wire.ListRecursive:
		return readable, &wire.NamesReply{Names: m.visible(p)}
	}
	panic(fmt.Sprintf("the model has no %T", req))
}

func (m *model) create(q *wire.Create) wire.ErrorCode {
	parent := path.Dir(q.Path)
	_, there := m.nodes[q.Path]
	switch code := m.need(parent, wire.PermCreate); {
	case code != wire.OK:
		return code
	case there && q.Kind == wire.OpCreateIfNotExists:
		return wire.OK
	case there:
		return wire.NodeExists
	case m.nodes[parent].ephemeral:
		return wire.NoChildrenForEphemerals
	case m.used >= quota:
		return wire.BadArguments // ClickHouse has no code for an exceeded quota
	}
	m.nodes[q.Path] = node{data: string(q.Data), ephemeral: q.Mode == wire.ModeEphemeral, may: q.ACL[0].Perms}
	m.events, m.audit = append(m.events, fmt.Sprint(wire.EventNodeCreated, " ", q.Path)), append(m.audit, "create "+q.Path)
	return wire.OK
}

func (m *model) set(q *wire.SetData) wire.ErrorCode {
	if code := m.need(q.Path, wire.PermWrite); code != wire.OK {
		return code
	}
	if !m.fits(q.Path, q.Version) {
		return wire.BadVersion
	}
	n := m.nodes[q.Path]
	n.data, n.version = string(q.Data), n.version+1
	m.nodes[q.Path] = n
	m.events, m.audit = append(m.events, fmt.Sprint(wire.EventNodeDataChanged, " ", q.Path)), append(m.audit, "setData "+q.Path)
	return wire.OK
}

// remove deletes a znode and its descendants, if the znode exists and the callback allows it.
func (m *model) remove(p, operation string, decide func(family []string) (bool, wire.ErrorCode)) wire.ErrorCode {
	if m.need(path.Dir(p), wire.PermDelete) == wire.NoAuth {
		return wire.NoAuth
	}
	if _, there := m.nodes[p]; !there {
		return wire.OK
	}
	family := append(m.below(p, true), p)
	if yes, code := decide(family); !yes {
		return code
	}
	for _, gone := range family {
		delete(m.nodes, gone)
		m.events = append(m.events, fmt.Sprint(wire.EventNodeDeleted, " ", gone))
	}
	m.audit = append(m.audit, operation+" "+p)
	return wire.OK
}

// forbids reports whether the ACLs forbid deleting any of the given znodes.
func (m *model) forbids(family []string) bool {
	return slices.ContainsFunc(family, func(p string) bool { return m.need(p, wire.PermDelete) != wire.OK })
}

func (m *model) removable(family []string, limit uint32) (bool, wire.ErrorCode) {
	switch {
	case len(family) > int(limit):
		return false, wire.NotEmpty
	case m.forbids(family):
		return false, wire.NoAuth
	}
	return true, wire.OK
}

func (m *model) list(q *wire.ListChildren) (wire.ErrorCode, wire.Body) {
	r := &wire.ChildrenReply{}
	r.Stat = m.stat(q.Path)
	for _, p := range m.below(q.Path, false) {
		if (q.Kind != wire.AllChildren || q.Stats || q.Data) && m.need(p, wire.PermRead) != wire.OK {
			return wire.NoAuth, nil
		}
		if q.Kind != wire.AllChildren && m.nodes[p].ephemeral != (q.Kind == wire.EphemeralChildren) {
			continue
		}
		r.Names = append(r.Names, path.Base(p))
		if q.Stats {
			r.Stats = append(r.Stats, m.stat(p))
		}
		if q.Data {
			r.Data = append(r.Data, []byte(m.nodes[p].data))
		}
	}
	return wire.OK, r
}

// visible returns the descendants of a znode that the client may read, skipping subtrees below unreadable znodes.
func (m *model) visible(of string) (paths []string) {
	for _, p := range m.below(of, false) {
		if m.need(p, wire.PermRead) == wire.OK {
			paths = append(append(paths, p), m.visible(p)...)
		}
	}
	return paths
}

package replay

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"troupe/bench/clients"
	"troupe/wire"
)

// Paths of the znodes that all workers write: the parents of sequential znodes (a new one after each restart), and one
// znode that all workers set.
const (
	SharedWritesRoot  = "/shared"
	SharedSetDataPath = "/shared/contended"
)

// AbandonedEphemeralsRoot is the parent of ephemeral znodes whose sessions were left to expire. Check ignores them, since they
// may disappear at any time.
const AbandonedEphemeralsRoot = "/abandoned"

func isShared(path string) bool { return strings.HasPrefix(path, SharedWritesRoot+"/") }

// Model is the expected state of one worker's subtree. It does not predict timestamps: ctime and mtime are always 0.
type Model struct {
	nodes             clients.Tree
	sessionClosed     wire.SessionID // the last session that was closed
	create2LikeCreate bool           // a create2 in a multi is answered like a create
}

// NewModel returns a model that starts from the given subtree. Set plainInMulti if the server answers a create2 in a
// multi like a create, as Debian's ZooKeeper 3.8 does.
func NewModel(subtree clients.Tree, plainInMulti bool) *Model {
	s := &Model{nodes: clients.Tree{}, create2LikeCreate: plainInMulti}
	for path, n := range subtree {
		n.Stat = withoutTimes(n.Stat)
		s.nodes[path] = n
	}
	return s
}

func (s *Model) clone() *Model {
	return &Model{maps.Clone(s.nodes), s.sessionClosed, s.create2LikeCreate}
}

// anyBody stands for the body of a reply that the model cannot predict.
type anyBody struct{ wire.Body }

// apply executes a request on the model as transaction zxid, and returns the reply that the server must send. A request
// that fails changes nothing.
func (s *Model) apply(req wire.Request, zxid wire.Zxid, session wire.SessionID) (wire.Body, wire.ErrorCode) {
	switch r := req.(type) {
	case *wire.Create:
		return s.create(r, zxid, session)
	case *wire.Delete:
		return nil, s.delete(r, zxid)
	case *wire.SetData:
		return s.set(r, zxid)
	case *wire.Check:
		_, code := s.find(r.Path, r.Version)
		return nil, code
	case *wire.Multi:
		return s.multi(r, zxid, session), wire.OK
	case *wire.CloseSession:
		s.closeSession(zxid, session)
		return nil, wire.OK
	case *wire.GetData:
		n, code := s.find(r.Path, -1)
		if n.DataIsNull {
			return &wire.DataReply{Stat: n.Stat}, code
		}
		return &wire.DataReply{Data: []byte(n.Data), Stat: n.Stat}, code
	case *wire.GetChildren:
		n, code := s.find(r.Path, -1)
		return &wire.NamesStatReply{Names: s.children(r.Path), Stat: n.Stat}, code
	}
	panic(fmt.Sprintf("the model does not support %v", req.Op()))
}

// find returns a node, or an error if it does not exist or has another version.
func (s *Model) find(path string, version int32) (clients.Node, wire.ErrorCode) {
	n, found := s.nodes[path]
	switch {
	case !found:
		return n, wire.NoNode
	case version != -1 && version != n.Stat.Version:
		return n, wire.BadVersion
	}
	return n, wire.OK
}

func (s *Model) create(r *wire.Create, zxid wire.Zxid, session wire.SessionID) (wire.Body, wire.ErrorCode) {
	if isShared(r.Path) {
		return anyBody{}, wire.OK
	}
	parentPath, _ := wire.SplitPath(r.Path)
	parent, code := s.find(parentPath, -1)
	if code != wire.OK {
		return nil, code
	}
	path := r.Path
	if r.Mode.Sequential() {
		earlier := (parent.Stat.Cversion + parent.Stat.NumChildren) / 2
		path += fmt.Sprintf("%010d", earlier)
	}
	if _, found := s.nodes[path]; found {
		return nil, wire.NodeExists
	}
	if parent.Stat.EphemeralOwner != 0 {
		return nil, wire.NoChildrenForEphemerals
	}
	n := createdZnode(r, zxid)
	if r.Mode.Ephemeral() {
		n.Stat.EphemeralOwner = session
	}
	s.nodes[path] = n
	s.updateParentStat(parentPath, 1, zxid)
	if r.Kind == wire.OpCreate2 {
		return &wire.PathStatReply{Path: path, Stat: n.Stat}, wire.OK
	}
	return &wire.PathReply{Path: path}, wire.OK
}

// createdZnode returns the znode that a create request produces, without its ephemeral owner.
func createdZnode(r *wire.Create, zxid wire.Zxid) clients.Node {
	return clients.Node{Data: string(r.Data), DataIsNull: r.Data == nil, ACL: fmt.Sprint(r.ACL),
		Stat: wire.Stat{Czxid: zxid, Mzxid: zxid, Pzxid: zxid, DataLength: int32(len(r.Data))}}
}

// updateParentStat updates a parent's stat when a child is created (1) or deleted (-1).
func (s *Model) updateParentStat(path string, children int32, zxid wire.Zxid) {
	parent := s.nodes[path]
	parent.Stat.NumChildren += children
	parent.Stat.Cversion++
	parent.Stat.Pzxid = zxid
	s.nodes[path] = parent
}

func (s *Model) delete(r *wire.Delete, zxid wire.Zxid) wire.ErrorCode {
	n, code := s.find(r.Path, r.Version)
	if code != wire.OK {
		return code
	}
	if n.Stat.NumChildren > 0 {
		return wire.NotEmpty
	}
	delete(s.nodes, r.Path)
	parent, _ := wire.SplitPath(r.Path)
	s.updateParentStat(parent, -1, zxid)
	return wire.OK
}

func (s *Model) set(r *wire.SetData, zxid wire.Zxid) (wire.Body, wire.ErrorCode) {
	if isShared(r.Path) {
		return anyBody{}, wire.OK
	}
	n, code := s.find(r.Path, r.Version)
	if code != wire.OK {
		return nil, code
	}
	n.Data, n.DataIsNull = string(r.Data), r.Data == nil
	n.Stat.DataLength = int32(len(r.Data))
	n.Stat.Version++
	n.Stat.Mzxid = zxid
	s.nodes[r.Path] = n
	return &wire.StatReply{Stat: n.Stat}, wire.OK
}

// multi applies all operations of a multi or none. The reply has each operation's result, or says which one failed.
func (s *Model) multi(r *wire.Multi, zxid wire.Zxid, session wire.SessionID) *wire.MultiReply {
	scratch := s.clone()
	reply := &wire.MultiReply{}
	for i, op := range r.Ops {
		body, code := scratch.apply(op, zxid, session)
		if code != wire.OK {
			return failedMulti(len(r.Ops), i, code)
		}
		reply.Results = append(reply.Results, s.toMultiResult(op.Op(), body))
	}
	*s = *scratch
	return reply
}

// toMultiResult converts an operation's reply to its result within a multi reply.
func (s *Model) toMultiResult(op wire.OpCode, body wire.Body) wire.Result {
	if made, ok := body.(*wire.PathStatReply); ok && s.create2LikeCreate {
		return wire.Result{Op: wire.OpCreate, Body: &wire.PathReply{Path: made.Path}}
	}
	if op == wire.OpCreate2 && s.create2LikeCreate {
		op = wire.OpCreate
	}
	return wire.Result{Op: op, Body: body}
}

func failedMulti(n, failed int, code wire.ErrorCode) *wire.MultiReply {
	reply := &wire.MultiReply{Results: make([]wire.Result, n)}
	for i := range reply.Results {
		reply.Results[i].Op = wire.OpError
		switch {
		case i == failed:
			reply.Results[i].Err = code
		case i > failed:
			reply.Results[i].Err = wire.RuntimeInconsistency
		}
	}
	return reply
}

// succeeded reports whether the reply to a request says that it was applied.
func succeeded(body wire.Body, code wire.ErrorCode) bool {
	if multi, ok := body.(*wire.MultiReply); ok && len(multi.Results) > 0 {
		return multi.Results[0].Op != wire.OpError
	}
	return code == wire.OK
}

func (s *Model) closeSession(zxid wire.Zxid, session wire.SessionID) {
	for path, n := range s.nodes {
		if n.Stat.EphemeralOwner == session {
			delete(s.nodes, path)
			parent, _ := wire.SplitPath(path)
			s.updateParentStat(parent, -1, zxid)
		}
	}
	s.sessionClosed = session
}

func (s *Model) children(path string) []string {
	var names []string
	for p := range s.nodes {
		if parent, name := wire.SplitPath(p); parent == path && name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

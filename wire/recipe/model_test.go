package recipe_test

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"net"
	"path"
	"sync"
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

// model is an ensemble of persistent znodes, by ZooKeeper's rules. It has no sockets, so it works with package synctest.
// Its reads are as stale as the protocol permits: a connection sees others' writes only after a sync or a write of its own.
type model struct {
	mu       sync.Mutex
	tree     modelTree
	zxid     wire.Zxid
	sessions map[wire.SessionID]bool
	requests map[wire.OpCode]int
	resumed  int // handshakes with an existing session, each of which renews it

	refusesLogin func(address string) bool // the answer then comes after a second, as from Troupe
	// onMulti is called with the mutex held. It may call apply once, also later, and reports whether the reply is sent.
	onMulti func(q *wire.Multi, apply func() wire.Reply) (reply wire.Reply, isSent bool)
}

type modelZnode struct {
	data string
	stat wire.Stat
}

type modelTree map[string]modelZnode

func newModel() *model {
	return &model{tree: modelTree{"/": {}}, sessions: map[wire.SessionID]bool{}, requests: map[wire.OpCode]int{},
		refusesLogin: func(string) bool { return false },
		onMulti:      func(_ *wire.Multi, apply func() wire.Reply) (wire.Reply, bool) { return apply(), true }}
}

func (m *model) connect(t *testing.T, options ...recipe.Option) *recipe.Client {
	dial := func(_ context.Context, address string) (net.Conn, error) {
		near, far := net.Pipe()
		go m.serve(far, address)
		return near, nil
	}
	auth := []wire.Auth{{Scheme: "digest", Auth: []byte("app:password")}}
	return connect(t, "a:1,b:1,c:1", append(options, recipe.WithClientOptions(client.Options{Dial: dial, Auth: auth}))...)
}

func (m *model) locked(do func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	do()
}

func (t modelTree) apply(op wire.Request, zxid wire.Zxid) wire.ErrorCode {
	check := func(znode string, version int32) wire.ErrorCode {
		switch z, exists := t[znode]; {
		case !exists:
			return wire.NoNode
		case version != client.AnyVersion && version != z.stat.Version:
			return wire.BadVersion
		}
		return wire.OK
	}
	touchParent := func(znode string) {
		parent := t[path.Dir(znode)]
		parent.stat.Pzxid = zxid
		t[path.Dir(znode)] = parent
	}
	var code wire.ErrorCode
	switch op := op.(type) {
	case *wire.Check:
		code = check(op.Path, op.Version)
	case *wire.Create:
		if _, exists := t[op.Path]; exists {
			return wire.NodeExists
		}
		if code = check(path.Dir(op.Path), client.AnyVersion); code == wire.OK {
			t[op.Path] = modelZnode{string(op.Data), wire.Stat{Czxid: zxid, Pzxid: zxid}}
			touchParent(op.Path)
		}
	case *wire.SetData:
		if code = check(op.Path, op.Version); code == wire.OK {
			stat := t[op.Path].stat
			stat.Version++
			t[op.Path] = modelZnode{string(op.Data), stat}
		}
	case *wire.Delete:
		if code = check(op.Path, op.Version); code == wire.OK {
			delete(t, op.Path)
			touchParent(op.Path)
		}
	}
	return code
}

// commit applies all operations or none.
func (m *model) commit(ops ...wire.Request) (results []wire.Result, failure wire.ErrorCode) {
	m.zxid++
	next := maps.Clone(m.tree)
	for _, op := range ops {
		code := wire.RuntimeInconsistency
		if failure == wire.OK {
			code = next.apply(op, m.zxid)
			failure = code
		}
		// The client ignores the bodies, so a success may as well look like that of a check.
		results = append(results, wire.Result{Op: wire.OpCheck, Err: code})
	}
	if failure == wire.OK {
		m.tree = next
		return results, failure
	}
	for i := range results {
		results[i].Op = wire.OpError
	}
	return results, failure
}

// modelConn is a connection's view of the model.
type modelConn struct {
	address string
	tree    modelTree
	zxid    wire.Zxid

	isRefused bool
}

func (m *model) serve(socket net.Conn, address string) {
	defer socket.Close()
	in := bufio.NewReader(socket)
	if word, _ := in.Peek(4); string(word) == "srvr" {
		var status string
		m.locked(func() { status = fmt.Sprintf("Zxid: %v\nMode: standalone\n", m.zxid) })
		_, _ = io.WriteString(socket, status) // the client may be gone
		return
	}
	var conn *modelConn
	for open := true; open; {
		var size uint32
		if binary.Read(in, binary.BigEndian, &size) != nil {
			return
		}
		frame := make([]byte, size)
		if _, err := io.ReadFull(in, frame); err != nil {
			return
		}
		var out wire.Encoder
		m.locked(func() {
			if conn == nil {
				conn = &modelConn{address: address, tree: m.tree, zxid: m.zxid}
				open = m.handshake(frame, &out)
			} else {
				open = m.answer(conn, frame, &out)
			}
		})
		if conn.isRefused {
			time.Sleep(1001 * time.Millisecond)
		}
		if open {
			_, _ = socket.Write(out.Bytes()) // if the client is gone, the next read fails
		}
	}
}

func (m *model) handshake(frame []byte, out *wire.Encoder) bool {
	q, err := wire.DecodeConnectRequest(frame)
	if err != nil || q.LastZxidSeen > m.zxid {
		return false
	}
	response := wire.ConnectResponse{Timeout: q.Timeout, Session: q.Session, Password: q.Password}
	switch {
	case q.Session == 0:
		m.zxid++
		response.Session = wire.SessionID(m.zxid)
		m.sessions[response.Session] = true
	case m.sessions[q.Session]:
		m.resumed++
	default:
		response.Session = 0
	}
	out.ConnectResponseFrame(&response)
	return true
}

func (m *model) answer(conn *modelConn, frame []byte, out *wire.Encoder) bool {
	d := wire.NewDecoder(frame)
	xid, op := wire.Xid(d.Int32()), wire.OpCode(d.Int32())
	request, err := wire.DecodeRequest(op, d.Rest())
	if err != nil {
		return false
	}
	m.requests[op]++
	var reply wire.Reply
	read := func(znode string, body func(modelZnode) wire.Body) {
		if z, exists := conn.tree[znode]; exists {
			reply.Body = body(z)
		} else {
			reply.Err = wire.NoNode
		}
	}
	isSent, catchesUp := true, false
	switch q := request.(type) {
	case *wire.Auth:
		if m.refusesLogin(conn.address) {
			reply.Err = wire.AuthFailed
			conn.isRefused = true
		}
	case *wire.GetData:
		read(q.Path, func(z modelZnode) wire.Body { return &wire.DataReply{Data: []byte(z.data), Stat: z.stat} })
	case *wire.Exists:
		read(q.Path, func(z modelZnode) wire.Body { return &wire.StatReply{Stat: z.stat} })
	case *wire.GetACL:
		read(q.Path, func(modelZnode) wire.Body { return &wire.ACLReply{ACL: wire.OpenACL} })
	case *wire.Sync:
		reply.Body = &wire.PathReply{Path: q.Path}
		catchesUp = true
	case *wire.Create:
		if _, reply.Err = m.commit(q); reply.Err == wire.OK {
			reply.Body = &wire.PathReply{Path: q.Path}
		}
		catchesUp = true
	case *wire.Multi:
		reply, isSent = m.onMulti(q, func() wire.Reply {
			results, _ := m.commit(q.Ops...)
			return wire.Reply{Body: &wire.MultiReply{Results: results}}
		})
		catchesUp = true
	}
	if catchesUp {
		conn.tree, conn.zxid = m.tree, m.zxid
	}
	reply.Xid, reply.Zxid = xid, conn.zxid
	out.ReplyFrame(&reply)
	return isSent
}

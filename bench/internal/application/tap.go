package application

import (
	"crypto/sha256"
	"slices"
	"sync"
	"time"

	"troupe/wire"
)

// tap decodes one connection for the Monitor. It lets pass whatever it cannot decode, such as a four-letter word.
type tap struct {
	monitor *Monitor
	server  int // its id

	mu                sync.Mutex
	requests, replies frameSplitter
	hello             *wire.ConnectRequest // nil before the first frame
	session           wire.SessionID       // 0 unless the connection has a session
	pending           []pendingRequest     // in the order of sending; the server's backpressure bounds them
}

// pendingRequest is a request without a reply. Its xid need not be unique: every setWatches has the same.
type pendingRequest struct {
	xid     wire.Xid
	request wire.Request
	digest  [sha256.Size]byte
}

func (p pendingRequest) asWrite() (_ write, changesZnodes bool) {
	op := p.request.Op()
	return write{request: p.request, digest: p.digest}, op.IsWrite() && op != wire.OpCloseSession
}

// Request implements mesh.Tap.
func (t *tap) Request(data []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, frame := range t.requests.split(data) {
		if t.hello == nil {
			t.hello, _ = wire.DecodeConnectRequest(frame) // the server closes the connection if the frame is malformed
		} else if t.hello.Dialect == (wire.Dialect{}) {
			t.onRequest(frame)
		}
	}
}

func (t *tap) onRequest(frame []byte) {
	d := wire.NewDecoder(frame)
	xid := wire.Xid(d.Int32())
	digest := sha256.Sum256(d.Rest())
	op := wire.OpCode(d.Int32())
	if op == wire.OpPing {
		return
	}
	if request, err := wire.DecodeRequest(op, d.Rest()); err == nil {
		t.pending = append(t.pending, pendingRequest{xid: xid, request: request, digest: digest})
	}
}

// Reply implements mesh.Tap.
func (t *tap) Reply(data []byte) (deliver bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, frame := range t.replies.split(data) {
		if t.session == 0 {
			t.onConnectResponse(frame)
		} else if !t.onReply(frame) {
			return false
		}
	}
	return true
}

func (t *tap) onConnectResponse(frame []byte) {
	response, err := wire.DecodeConnectResponse(frame)
	switch {
	case err != nil, t.hello == nil, response.Protocol == wire.ProtocolRefused:
	case response.Timeout <= 0:
		t.monitor.Forget(t.hello.Session)
		t.monitor.journal.Addf(SessionEvent, "server %d tells the client that session %v has expired", t.server, t.hello.Session)
	default:
		t.session = response.Session
		session := Session{ID: response.Session, Password: response.Password, Timeout: time.Duration(response.Timeout) * time.Millisecond}
		t.monitor.onConnect(session, t.server, t.hello.Session != 0)
	}
}

func (t *tap) onReply(frame []byte) (deliver bool) {
	d := wire.NewDecoder(frame)
	header := d.ReplyHeader()
	if header.Xid == wire.XidWatchEvent {
		t.monitor.onWatchEvent(t.session, d.WatchEvent())
		return true
	}
	p, isKnown := t.takePending(header.Xid)
	if !isKnown {
		return true
	}
	x := Exchange{Session: t.session, Request: p.request, Header: header}
	if header.Err == wire.OK {
		if p.request.Op() == wire.OpCloseSession {
			t.monitor.onClose(t.session)
			return true
		}
		var err error
		if x.Reply, err = wire.DecodeReply(p.request.Op(), d); err != nil {
			return true
		}
		if w, isWrite := p.asWrite(); isWrite && isApplied(x.Reply) {
			x.IsLost = !t.monitor.onApplied(t.session, w, x.Reply)
		}
	}
	t.monitor.onExchange(x)
	return !x.IsLost
}

func (t *tap) takePending(xid wire.Xid) (p pendingRequest, found bool) {
	i := slices.IndexFunc(t.pending, func(p pendingRequest) bool { return p.xid == xid })
	if i < 0 {
		return p, false
	}
	p = t.pending[i]
	copy(t.pending[1:], t.pending[:i]) // nearly always nothing, since replies come in order
	t.pending = t.pending[1:]
	return p, true
}

// Close implements mesh.Tap.
func (t *tap) Close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.session == 0 {
		return
	}
	for _, p := range t.pending {
		if w, isWrite := p.asWrite(); isWrite {
			t.monitor.onUnanswered(t.session, w)
		}
	}
	t.monitor.onDisconnect(t.session, t.server)
}

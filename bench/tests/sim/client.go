package sim

import (
	"cmp"
	"fmt"
	"time"

	"troupe/actors/clientconn/session/connection"
	"troupe/wire"
)

// op is a request of a client.
type op struct {
	xid          wire.Xid
	kind         kind
	register     *register
	path         string
	value        string
	request      wire.Request
	watch        bool  // a read that sets a watch
	announced    bool  // the server's feature flags announced ClickHouse Keeper's operations
	knownVersion int32 // the register's latest version known at send time; a read must return at least that, and a write more
}

func (o op) String() string { return fmt.Sprintf("%d: %v %s", o.xid, o.kind, o.path) }

type kind int

const (
	opSet kind = iota
	opCreate
	opGet
	opSync
	creatingEphemeral
	gettingFeatures
	opList
	opBuild
	opLoad // a write of which only the size matters
	opWatchNews
	closingSession
	opForbidden // an operation that clients may not send
)

func (k kind) String() string {
	return []string{"set", "create", "get", "sync", "create an ephemeral", "get the features", "list", "build", "load",
		"watch the news", "close the session", "a forbidden opcode"}[k]
}

// decodedRequest returns the request as a server decodes it. Some are marked as large, since large writes take a different path.
func (o *op) decodedRequest(w *world) connection.Frame {
	if o.kind == opForbidden {
		return connection.Frame{Xid: o.xid, Op: pick(w, []wire.OpCode{wire.OpCreateSession, wire.OpCheck, wire.OpDeleteContainer})}
	}
	var e wire.Encoder
	e.EncodeRequest(o.request)
	return connection.Frame{Xid: o.xid, Op: o.request.Op(), Body: e.Bytes(), Request: o.request, NeedsDryRun: w.oneIn(8) && o.kind != opLoad}
}

// replyFields holds the fields of a reply that the invariant checks need.
type replyFields struct {
	xid     wire.Xid
	err     wire.ErrorCode
	version int32
	value   string
	applied wire.Zxid
	body    wire.Body
}

// client is a simulated client application.
type client struct {
	w               *world
	id              int
	timeout         int32          // session timeout, in milliseconds
	onlyReads       bool           // the client sends no writes
	acceptsReadOnly bool           // accepts a read-only server
	readOnly        bool           // the client is connected to a read-only server
	session         wire.SessionID // 0 if it has none
	password        []byte
	lastZxidSeen    wire.Zxid // the last zxid that the client has seen
	xid             wire.Xid  // xid of the client's last request
	counter         int       // makes values and paths unique

	onlyServer    *node // nil if the client uses any server
	onLoadWritten func()

	conn         *conn
	features     features
	hasSession   bool          // the session is established
	connectedAt  time.Duration // when the client connected
	lastHeard    time.Duration
	lastSent     time.Duration
	open         []op                // outstanding requests
	watched      map[*register]int32 // the version at which each watch on this connection was set
	versionsSeen map[*register]int32 // the highest version of each register that this session has seen, plus 1, so that 0 means none
	silentUntil  time.Duration       // the client sends nothing until this time

	// These flags wind the client down at the end of a run.
	windingDown bool // the client only keeps its session alive
	quitting    bool // the client also closes its session
	finished    bool // the client's session has ended, and it opens no other
}

func newClient(w *world, id int) *client {
	least := 300 + 12*int(w.params.networkLatency/time.Millisecond)
	c := &client{w: w, id: id, timeout: int32(least + w.rnd.IntN(pick(w, []int{400, 3000}))),
		onlyReads: w.oneIn(3) || id >= w.params.writers, acceptsReadOnly: w.oneIn(2), versionsSeen: make(map[*register]int32)}
	if w.o.Scenario.needsWrites() && id < w.params.writers {
		c.onlyReads = false
	}
	if w.o.Scenario == DeposedMinority {
		c.timeout = 4000 // the lease has to outlast the election
	}
	w.after(w.randUpTo(500*time.Millisecond), c.nextAction)
	return c
}

func (c *client) tracef(format string, args ...any) {
	if c.w.tracing() {
		c.w.tracef("client %d: %s", c.id, fmt.Sprintf(format, args...))
	}
}

func (c *client) limit() time.Duration { return time.Duration(c.timeout) * time.Millisecond }

// nextAction performs the client's next action.
func (c *client) nextAction() {
	w := c.w
	if c.finished {
		return
	}
	w.after(w.randUpTo(2*w.params.thinkTime), c.nextAction)
	switch {
	case w.now < c.silentUntil:
	case c.conn == nil:
		c.connect(c.pickServer())
	case !c.hasSession && w.now-c.connectedAt > 700*time.Millisecond, w.now-c.lastHeard > c.limit()*2/3:
		c.abandon()
		c.connect(c.pickServer())
	case !c.hasSession:
	case c.windingDown:
		c.keepAliveOrClose()
	default:
		c.randomAction()
	}
}

func (c *client) pickServer() *node { return cmp.Or(c.onlyServer, pick(c.w, c.w.nodes)) }

// connect connects to a server, and resumes the client's session if there is one. It does nothing if the server takes
// no connections.
func (c *client) connect(n *node) {
	w := c.w
	if !n.acceptsConnections() {
		return
	}
	w.conns++
	c.conn = newConn(n, w.conns, c)
	c.watched, c.features = make(map[*register]int32), notQueried
	if isDistant := w.oneIn(4) || w.params.clientsMove; isDistant && c.onlyServer == nil {
		c.conn.extraLatency = w.randUpTo(pick(w, []time.Duration{300, 1500}) * time.Millisecond)
	}
	if l := w.history.sessions[c.session]; l != nil {
		c.conn.prevGeneration = l.latestGeneration
		if c.timeout < 8000 && w.oneIn(8) { // a client may ask for another timeout when it resumes its session
			c.timeout *= 2
		}
	}
	q := &wire.ConnectRequest{Session: c.session, Timeout: c.timeout, Password: c.password, LastZxidSeen: c.lastZxidSeen,
		ReadOnly: c.acceptsReadOnly, HasReadOnly: true}
	c.connectedAt, c.lastHeard, c.open, c.hasSession = w.now, w.now, nil, false
	c.tracef("connects to %d, session %v", n.id, c.session)
	k := c.conn
	k.toServerDo(func() { k.onConnectRequest(q) })
}

// abandon drops the connection. Requests in flight may still reach the server, which may or may not see the close.
func (c *client) abandon() {
	c.tracef("abandons its connection")
	if k := c.conn; c.w.oneIn(2) {
		k.toServerDo(k.clientClosed)
	}
	c.conn, c.open = nil, nil
	c.w.result.AbandonedConnections++
}

// onConnected handles the connect response. Its session is 0 if the session has expired.
func (c *client) onConnected(r *wire.ConnectResponse) {
	id := r.Session
	c.readOnly = r.ReadOnly
	c.password = r.Password
	if id == 0 {
		c.w.checkSessionExpired(c)
		c.noteGivenUp()
		c.endSession()
		return
	}
	c.tracef("has session %v", id)
	if c.session != id {
		c.versionsSeen = make(map[*register]int32)
	}
	c.session, c.hasSession = id, true
}

// onClosed tells the client that the server has closed the connection, and why.
func (c *client) onClosed(why string) {
	c.tracef("is closed: %s", why)
	c.conn, c.open = nil, nil
}

// endSession notes that the client's session has ended.
func (c *client) endSession() {
	c.session, c.lastZxidSeen = 0, 0
	c.finished = c.windingDown
}

// expectsClose reports whether the server will close the connection after the last outstanding request.
func (c *client) expectsClose() bool {
	return len(c.open) > 0 && c.open[len(c.open)-1].kind >= closingSession
}

// randomAction sends a random request, reconnects, or misbehaves.
func (c *client) randomAction() {
	w := c.w
	if len(c.open) >= w.params.pipelined || c.expectsClose() {
		return
	}
	switch n := w.rnd.IntN(40); {
	case n > 2 && w.params.sendsKeeperOps && w.oneIn(2):
		c.sendKeeperOp()
	case n == 0:
		c.sendOp(op{kind: closingSession, request: &wire.CloseSession{}})
	case n == 1:
		c.abandon()
	case n == 2:
		c.misbehave()
	case n <= 5:
		if !c.onlyReads {
			c.createEphemeral()
		}
	case n <= 12:
		r := pick(w, w.history.registers)
		c.read(r, c.version(r))
	case n <= 22:
		c.syncedRead()
	case n <= 26 && w.params.clientsMove:
		c.abandon()
	case c.onlyReads:
		c.syncedRead()
	default:
		c.write(pick(w, w.history.registers))
	}
}

// misbehave sometimes sends an internal opcode, or goes silent for up to twice the session timeout.
func (c *client) misbehave() {
	w := c.w
	if w.oneIn(5) {
		c.sendOp(op{kind: opForbidden})
	} else if w.oneIn(3) {
		c.silentUntil = w.now + w.randUpTo(2*c.limit())
		c.tracef("is silent until %v", c.silentUntil)
	}
}

// createEphemeral creates an ephemeral znode, sometimes with an ip ACL.
func (c *client) createEphemeral() {
	path := fmt.Sprintf("/e%d-%d", c.id, c.counter)
	c.counter++
	acl := wire.OpenACL
	if c.w.oneIn(4) {
		acl = []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "ip", ID: "::1"}}}
	}
	c.sendOp(op{kind: creatingEphemeral, path: path, request: &wire.Create{Kind: wire.OpCreate, Path: path, ACL: acl, Mode: wire.ModeEphemeral}})
}

// version returns the highest version of a register that the client's session has seen, or -1 if it has seen none.
func (c *client) version(r *register) int32 { return c.versionsSeen[r] - 1 }

// syncedRead sends a sync and then a read, which must return at least the latest version that any client has seen.
func (c *client) syncedRead() {
	r := pick(c.w, c.w.history.registers)
	knownVersion := max(r.done, c.version(r))
	if c.readOnly { // a read-only server may lack other clients' writes
		knownVersion = c.version(r)
	}
	c.sendOp(op{kind: opSync, path: r.path, request: &wire.Sync{Path: r.path}})
	c.read(r, knownVersion)
}

// read reads a register, and records the lowest version that the reply may show.
func (c *client) read(r *register, knownVersion int32) {
	watch := c.w.oneIn(2)
	c.sendOp(op{kind: opGet, register: r, path: r.path, watch: watch, knownVersion: knownVersion, request: &wire.GetData{Path: r.path, Watch: watch}})
}

// write writes a value that no other request writes.
func (c *client) write(r *register) {
	c.counter++
	o := op{kind: opSet, register: r, path: r.path, value: valueOf(c.id, c.counter), knownVersion: r.done}
	if r.done < 0 {
		o.kind = opCreate
		o.request = &wire.Create{Kind: wire.OpCreate2, Path: r.path, Data: []byte(o.value), ACL: wire.OpenACL}
	} else {
		version := int32(-1)
		if c.w.oneIn(5) {
			version = c.version(r)
		}
		o.request = &wire.SetData{Path: r.path, Data: []byte(o.value), Version: version}
	}
	c.sendOp(o)
}

func (c *client) sendOp(o op) {
	c.xid++
	o.xid = c.xid
	c.open = append(c.open, o)
	c.lastSent = c.w.now
	c.tracef("asks %d: %v %s %s", o.xid, o.kind, o.path, o.value)
	k, f := c.conn, o.decodedRequest(c.w)
	k.toServerDo(func() { k.onRequest(f) })
}

// keepAliveOrClose keeps the session alive, or closes it.
func (c *client) keepAliveOrClose() {
	if c.quitting && len(c.open) == 0 {
		c.sendOp(op{kind: closingSession, request: &wire.CloseSession{}})
	}
	if k := c.conn; c.w.now-c.lastSent > c.limit()/4 {
		c.lastSent = c.w.now
		k.toServerDo(func() { k.onRequest(connection.Frame{Xid: wire.XidPing, Op: wire.OpPing, Request: &wire.Ping{}}) })
	}
}

// onReceived handles a reply or a watch event.
func (c *client) onReceived(r *wire.Reply) {
	if r.Xid == wire.XidPing {
		return
	}
	a := replyFields{xid: r.Xid, err: r.Err, applied: r.Zxid, body: r.Body} // version stays 0 for a create, the version of a new znode
	if r.Err != wire.OK {
		a.version = -1
	}
	switch b := r.Body.(type) {
	case *wire.WatchEvent:
		c.onWatchEvent(b.Path)
		return
	case *wire.StatReply:
		a.version = b.Stat.Version
	case *wire.DataReply:
		a.version, a.value = b.Stat.Version, string(b.Data)
	}
	c.onReply(a)
}

// onReply handles a reply, which must be for the oldest outstanding request.
func (c *client) onReply(a replyFields) {
	w := c.w
	if len(c.open) == 0 || c.open[0].xid != a.xid {
		w.fail(RequestSemantics, "client %d gets a reply to xid %d, but its outstanding requests are %v", c.id, a.xid, c.open)
		return
	}
	o := c.open[0]
	c.open = c.open[1:]
	if int64(a.applied) > 0 { // -1 stands for no zxid
		c.lastZxidSeen = max(c.lastZxidSeen, a.applied)
	}
	w.result.Replies++
	if c.readOnly && o.kind != opForbidden {
		c.checkRead(&o, &a)
	}
	c.tracef("is answered %d: %v, version %d %q", a.xid, a.err, a.version, a.value)
	c.checkError(&o, &a)
	c.keeperAnswered(&o, &a)
	switch {
	case o.kind == opGet: // a register that does not exist yet counts as version -1
		c.onReadReply(&o, &a)
	case a.err != wire.OK:
	case o.kind == opLoad:
		c.onLoadWritten()
	case o.kind == closingSession:
		c.endSession()
	case o.kind == opSet || o.kind == opCreate:
		o.register.checkWrite(w, &o, a.version)
		c.sawVersion(o.register, a.version)
	}
}

// checkError fails the run if a reply has an impossible error, or lacks a required one.
func (c *client) checkError(o *op, a *replyFields) {
	n := c.conn.node
	switch {
	case o.kind == opForbidden && a.err != wire.Unimplemented:
		c.w.fail(RequestSemantics, "client %d gets %v in reply to a forbidden opcode", c.id, a.err)
	case a.err == wire.EphemeralOnLocal && (o.kind != creatingEphemeral || n.upgradingEnabled || !n.localEnabled):
		c.w.fail(RequestSemantics, "client %d gets the unexpected error %v from %v", c.id, a.err, n)
	}
}

// onReadReply checks the reply to a read, and records the watch that the read has set. Reading a missing register sets no
// watch.
func (c *client) onReadReply(o *op, a *replyFields) {
	if c.readOnly && c.conn.node.diverged { // it still has the writes that the scenario has rolled back, and the checker has forgotten
		return
	}
	c.checkNothingIsLate(a.applied)
	o.register.checkRead(c.w, o, a.version, a.value)
	c.sawVersion(o.register, a.version)
	if o.watch && a.err == wire.OK {
		c.watched[o.register] = a.version
	}
}

// sawVersion records that the session has seen a version of a register, and checks that no watch event for it is still
// missing.
func (c *client) sawVersion(r *register, version int32) {
	c.checkWatch(r, version)
	c.versionsSeen[r] = max(c.versionsSeen[r], version+1)
}

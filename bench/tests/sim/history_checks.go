package sim

import (
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// globalHistory is the global committed history, with what the checks need to know about sessions, epochs and registers.
type globalHistory struct {
	committed           []deliveredRecord
	digests             []uint64 // the tree's digest after each record
	primaries           []primary
	broadcast           map[uint64]broadcastOrigin // the origin of each broadcast record, by its hash
	sessions            map[wire.SessionID]*sessionState
	lacksOlderSessions  bool // see resetChecksTo
	sessionByPassword   map[string]wire.SessionID
	writes              map[wire.SessionID]*sessionWrites
	epochProposers      map[wire.Epoch]string // the leader that proposed each epoch, by name
	terms               map[wire.Epoch]string
	epochStarts         map[wire.Epoch]deliveredRecord   // for each epoch, the last record of the history that its leader started with
	snapshotsInTransfer map[peermsg.JoinAttemptID]*state // snapshots in transfer
	syncedBy            map[uint64][]wire.ServerID       // for each log entry's cumulative hash, the servers that have ever fsynced it
	rules               ruleHistory
	registers           []*register
	subtree             []subtreeAt // the expected values of the subtree that ClickHouse Keeper requests write
}

// sessionState is the checker's model of a global session. Its slices are indexed by server, and hold what each server
// knew about the session while it was the leader.
type sessionState struct {
	timeout          time.Duration // the timeout that the log has
	firstTimeout     time.Duration // that with which the session was opened
	believedUntil    time.Duration // until when the library of the newest connection believes in the session
	alive            bool
	createdAt        time.Duration
	cxid             wire.Xid                           // cxid of the session's last committed write
	lastHeardAt      []time.Duration                    // when the leader last heard of the client
	granted          []time.Duration                    // the timeout that each leader has granted
	ownerGeneration  []schema.SessionGeneration         // the generation (sequence number) of the connection that owns the session
	latestGeneration schema.SessionGeneration           // the generation of the newest connection that was attached to the session
	timeoutByConn    map[schema.SessionGeneration]int32 // the timeout of each connection, in milliseconds
	previous         map[int]grant                      // by server: from its last established leadership
}

// register is a znode that clients read and write. Its versions order those operations for the linearizability check.
type register struct {
	path   string
	values map[int32]string
	done   int32 // the highest version that any client has been told of
}

func (w *world) newGlobalHistory(registers int) globalHistory {
	c := globalHistory{broadcast: make(map[uint64]broadcastOrigin), sessions: make(map[wire.SessionID]*sessionState),
		epochProposers: make(map[wire.Epoch]string), terms: make(map[wire.Epoch]string), epochStarts: make(map[wire.Epoch]deliveredRecord),
		snapshotsInTransfer: make(map[peermsg.JoinAttemptID]*state), syncedBy: make(map[uint64][]wire.ServerID), rules: newRuleHistory()}
	c.sessionByPassword = make(map[string]wire.SessionID)
	c.writes = make(map[wire.SessionID]*sessionWrites)
	for i := range registers {
		c.registers = append(c.registers, &register{path: fmt.Sprintf("/r%d", i), values: make(map[int32]string), done: -1})
	}
	return c
}

func (c *globalHistory) last() wire.Zxid {
	if len(c.committed) == 0 {
		return 0
	}
	return c.committed[len(c.committed)-1].zxid
}

// isCommitted reports whether a record has been committed.
func (c *globalHistory) isCommitted(z wire.Zxid, sum uint64) bool {
	i := sort.Search(len(c.committed), func(i int) bool { return c.committed[i].zxid >= z })
	return i < len(c.committed) && c.committed[i].zxid == z && c.committed[i].cumulativeHash == sum
}

// checkApply is called before a server applies a committed record.
func (w *world) checkApply(n *node, r *schema.Record) {
	if last, _ := n.disk.log.last(); r.Zxid > last && w.operatorState == nil {
		w.checkAhead(n, r)
	}
}

// checkApplied is called after a server has applied a record.
func (w *world) checkApplied(n *node, r *schema.Record, out znode.Outcome) {
	if w.operatorState != nil {
		w.noteApplied(n, r)
		return
	}
	if n.diverged {
		n.nextApplyIndex++
		return
	}
	e := n.disk.pendingImage.at(r.Zxid)
	if e == nil {
		w.fail(Durability, "%v applies %v, which is not in its log", n, r.Zxid)
		return
	}
	l := deliveredRecord{e.zxid, e.hash, e.cumulativeHash}
	w.checkDelivered(n, l)
	n.delivered = l
	switch c := &w.history; {
	case n.nextApplyIndex < len(c.committed):
		if have := n.tree.Digest(); have != c.digests[n.nextApplyIndex] && !w.o.Scenario.corruptsTree() {
			w.fail(EqualTrees, "%v has a different tree after %v %v than other servers: digest %x, want %x", n, l.zxid, r.Op, have, c.digests[n.nextApplyIndex])
		}
	case n.alive && n.nextApplyIndex == len(c.committed):
		c.committed, c.digests = append(c.committed, l), append(c.digests, n.tree.Digest())
		w.committed(n, r, out)
	}
	n.nextApplyIndex++
}

// committed is called after the first server has applied a record.
func (w *world) committed(n *node, r *schema.Record, out znode.Outcome) {
	w.result.Commits++
	w.o.FailureSummary.recordCommit(n, r)
	w.written, w.lastWasReconfig = w.now, r.Op == wire.OpChangeServers
	if w.tracing() {
		w.tracef("committed %v by %d: %v session %v cxid %d: %v", r.Zxid, n.id, r.Op, r.Session, r.Cxid, out.Err)
	}
	switch r.Op {
	case wire.OpChangeServers:
		w.current = n.servers()
	case wire.OpReconfigured:
		w.checkChange(n, r)
	}
	if isKeeperRecord(r) {
		w.checkKeeperWrite(r, out)
	}
	w.checkDisconnected(r)
	w.checkSequenceNumber(out)
	w.checkWrittenOnce(r, out)
	l := w.history.sessions[r.Session]
	switch {
	case r.Flags&schema.FlagLocalSession != 0:
		w.locals.onCommitted(w, r, out)
	case r.Op == wire.OpCreateSession && l != nil && l.alive && n.loggedTimeout(r.Session) > l.firstTimeout:
		l.timeout = n.loggedTimeout(r.Session)
	case r.Op == wire.OpCreateSession:
		w.checkOneSessionPerRequest(n, r)
		if l != nil && w.apache == nil { // in a takeover, the Apache ensemble may create a session that serves as a marker twice
			w.fail(SessionSemantics, "session %v is created twice", r.Session)
		}
		s, _ := n.tree.Session(r.Session)
		w.history.sessions[r.Session] = &sessionState{timeout: time.Duration(s.Timeout) * time.Millisecond, alive: true, createdAt: w.now,
			firstTimeout:  n.loggedTimeout(r.Session),
			timeoutByConn: make(map[schema.SessionGeneration]int32),
			lastHeardAt:   make([]time.Duration, len(w.nodes)+1), granted: make([]time.Duration, len(w.nodes)+1),
			ownerGeneration: make([]schema.SessionGeneration, len(w.nodes)+1)}
		if w.history.lacksOlderSessions { // the record may only have raised the timeout of one, which can happen twice
			w.history.sessions[r.Session].firstTimeout = 0
		}
		for _, n := range w.nodes {
			w.history.onTimeoutGranted(n, r.Session, s.Timeout)
		}
		w.locals.onUpgraded(w, r)
	case l == nil:
	case out.Err == wire.SessionExpired, !l.alive: // the write has no effect
	case r.Cxid != 0 && r.Cxid <= l.cxid && !isMarkerSession(r.Session):
		w.fail(RequestSemantics, "session %v: cxid %d is committed after cxid %d", r.Session, r.Cxid, l.cxid)
	case r.Cxid != 0:
		l.cxid = r.Cxid
	}
	if l != nil && r.Op == wire.OpCloseSession {
		l.alive = false
	}
}

// onClientHeard records that a leader has heard from a session's client.
func (c *globalHistory) onClientHeard(id wire.SessionID, n *node) {
	if l := c.sessions[id]; l != nil && n.leader != nil {
		l.lastHeardAt[n.slot] = n.w.now
	}
}

// onHeartbeatArrived records that a heartbeat has reached a leader, which may be paused and handle it later. It does not revive a
// session whose timeout had already elapsed.
func (c *globalHistory) onHeartbeatArrived(id wire.SessionID, n *node) {
	if l := c.sessions[id]; l != nil && n.w.now-l.lastHeardAt[n.slot] < l.granted[n.slot] {
		c.onClientHeard(id, n)
	}
}

// onTimeoutsRestarted records that a new leader has restarted the timeouts of all sessions.
func (c *globalHistory) onTimeoutsRestarted(n *node) {
	for _, l := range c.sessions {
		l.lastHeardAt[n.slot] = n.w.now
	}
}

// onLeaderElected resets a new leader's knowledge of each session to the timeout that the log has.
func (c *globalHistory) onLeaderElected(n *node) {
	for _, l := range c.sessions {
		if l.previous == nil {
			l.previous = make(map[int]grant)
		}
		if n.wasEstablished {
			l.previous[n.slot] = grant{timeout: l.granted[n.slot], owner: l.ownerGeneration[n.slot]}
		}
		l.granted[n.slot], l.ownerGeneration[n.slot] = l.timeout, 0
	}
	n.wasEstablished = false
}

// grant is what a leader knew of a session.
type grant struct {
	timeout time.Duration
	owner   schema.SessionGeneration
}

// onTimeoutsContinued records that a server leads again, and continues with the timeouts that it had granted.
func (c *globalHistory) onTimeoutsContinued(n *node) {
	for _, l := range c.sessions {
		if g, known := l.previous[n.slot]; known && g.owner >= l.ownerGeneration[n.slot] {
			l.granted[n.slot] = g.timeout
			l.ownerGeneration[n.slot] = g.owner
		}
	}
}

// onTimeoutGranted records the timeout that a leader has granted to a session.
func (c *globalHistory) onTimeoutGranted(n *node, id wire.SessionID, timeout int32) {
	if l := c.sessions[id]; l != nil {
		l.granted[n.slot] = time.Duration(timeout) * time.Millisecond
	}
}

// onTimeoutsReported records that a leader has learned the timeouts of sessions from their servers' connections. Outdated
// connections are ignored.
func (c *globalHistory) onTimeoutsReported(n *node, all []peermsg.AttachedSession) {
	for _, a := range all {
		l := c.sessions[a.Session]
		if l == nil || a.Generation < l.ownerGeneration[n.slot] {
			continue
		}
		l.ownerGeneration[n.slot] = a.Generation
		if l.timeoutByConn[a.Generation] > 0 {
			c.onTimeoutGranted(n, a.Session, l.timeoutByConn[a.Generation])
		}
	}
}

// checkAdmitted is called when a leader attaches a connection to a session, or refuses it.
func (w *world) checkAdmitted(n *node, a *peermsg.OpenSessionReply) {
	w.history.onClientHeard(a.Session, n)
	if l := w.history.sessions[a.Session]; l != nil {
		l.ownerGeneration[n.slot] = a.Generation
	}
	if n.closesProposed[a.Session] {
		w.fail(SessionSemantics, "%v resumes session %v, although it has proposed to close it", n, a.Session)
	}
}

// checkAttached checks that a newly attached connection has a higher generation than the client's earlier ones.
// Otherwise writes that the client abandoned there could be ordered after those that it sends here.
func (w *world) checkAttached(c *conn) {
	l := w.history.sessions[c.session]
	if l == nil {
		return
	}
	if c.generation <= c.prevGeneration {
		w.fail(RequestSemantics, "session %v: a connection has generation %x, want more than the earlier %x", c.session, c.generation, c.prevGeneration)
	}
	if c.generation > l.latestGeneration {
		l.believedUntil = 0 // the client has given its earlier connections up
	}
	l.latestGeneration = max(l.latestGeneration, c.generation)
	l.timeoutByConn[c.generation] = int32(c.Timeout() / time.Millisecond)
}

// checkExpired is called when a leader expires a session.
func (w *world) checkExpired(n *node, id wire.SessionID) {
	w.result.ExpiredSessions++
	n.tracef("session %v is over", id)
	w.checkHolderWasTold(id)
	w.checkNoLibraryBelieves(n, id)
	w.checkExpiredWithQuorum(n, id)
	if l := w.history.sessions[id]; l != nil && l.alive && w.now-l.lastHeardAt[n.slot] < l.granted[n.slot]*95/100 {
		w.fail(SessionSemantics, "%v expires session %v early: its timeout is %v, and its last heartbeat was at %v",
			n, id, l.granted[n.slot], l.lastHeardAt[n.slot])
	}
}

// checkSessionExpired is called when a client is told that its session has expired.
func (w *world) checkSessionExpired(c *client) {
	w.locals.checkGone(c)
	if c.conn != nil && c.conn.readOnly {
		return // a leaderless server reports every session that it does not know as expired
	}
	if l := w.history.sessions[c.session]; l != nil && l.alive && l.createdAt < c.connectedAt {
		w.fail(SessionSemantics, "client %d is told that its live session %v has expired", c.id, c.session)
	}
}

func (n *node) termName() string {
	return fmt.Sprintf("%v, leadership %d.%d", n, n.incarnation, n.roleID)
}

// checkEnter is called when a server persists a new current epoch. It checks that the server is that epoch's leader, or
// has the leader's initial history.
func (w *world) checkEnter(n *node, e wire.Epoch) {
	j := &n.disk.pendingImage
	if n.leader != nil && w.startsNewEpochs() {
		w.claim(w.history.epochProposers, n, e)
		last, sum := j.last()
		w.history.epochStarts[e] = deliveredRecord{zxid: last, cumulativeHash: sum}
	}
	o, known := w.history.epochStarts[e]
	if sum, ok := j.sumAt(o.zxid); known && o.zxid >= j.trimmedZxid && (!ok || sum != o.cumulativeHash) {
		w.fail(Synchronization, "%v enters epoch %d without %v, the last record of the leader's initial history", n, e, o.zxid)
	}
}

// checkLogged is called when a record is appended to a log. On the leader, it records the broadcast and, after an epoch
// rollover, the start of the new epoch.
func (w *world) checkLogged(n *node, e *entry) {
	if n.leader == nil {
		return
	}
	if e.record.Op == wire.OpNewEpoch {
		w.history.epochStarts[e.zxid.Epoch()] = deliveredRecord{e.zxid, e.hash, e.cumulativeHash}
	}
	w.checkBroadcast(n, e)
	w.history.rules.noteBroadcast(n, e)
}

// startsNewEpochs reports whether each leader starts a new epoch. A standalone server does not.
func (w *world) startsNewEpochs() bool {
	return len(w.voters) > 1 || w.nodes[0].canReconfigure() || w.o.Scenario.editsFiles()
}

func (w *world) claim(epochs map[wire.Epoch]string, n *node, e wire.Epoch) {
	name := n.termName()
	if other, taken := epochs[e]; taken && other != name {
		w.fail(OneLeader, "epoch %d has two leaders: %s and %s", e, other, name)
	}
	epochs[e] = name
}

// checkServe is called when a server begins to serve clients. It checks that a leader has every record committed in
// earlier epochs. Records of later epochs may already exist if the leader has been deposed meanwhile.
func (w *world) checkServe(n *node, e wire.Epoch) {
	n.w.joined = n.w.now
	n.tracef("serves in epoch %d", e)
	if n.leader == nil {
		return
	}
	w.result.ElectedLeaders++
	w.summarize("server %d leads epoch %d, with all records up to %v", n.id, e, n.tree.AppliedZxid())
	if w.startsNewEpochs() {
		w.claim(w.history.terms, n, e)
	}
	if !n.sessions.IsInitialized() && n.nextApplyIndex < len(w.history.committed) && w.history.committed[n.nextApplyIndex].zxid.Epoch() < e {
		w.fail(PrimaryIntegrity, "%v leads epoch %d with history up to %v, but %v was committed", n, e, n.tree.AppliedZxid(), w.history.last())
	}
}

// checkAcked is called when a leader gets an acknowledgement. It checks that the learner's durable log equals the
// leader's log up to the acknowledged zxid.
func (w *world) checkAcked(n *node, from wire.ServerID, join peermsg.JoinAttemptID, z wire.Zxid) {
	if w.operatorState != nil { // server ids are not unique in the operator scenario
		return
	}
	f := w.node(from)
	if f.follower == nil || f.joinAttempt != join || f.leaderID != n.id {
		return
	}
	if !slices.Contains(n.leader.Learners(), from) { // the leader drops it: a silent link has held it since an earlier leadership
		return
	}
	sum, ok := f.disk.log.sumAt(z)
	switch {
	case z < f.disk.log.trimmedZxid:
		return // the record has been trimmed meanwhile
	case !ok:
		w.fail(Durability, "%v has acknowledged %v to %v, but the record is not in its log", f, z, n)
		return
	}
	if mine, ok := n.disk.pendingImage.sumAt(z); !ok && z > n.disk.pendingImage.trimmedZxid || ok && mine != sum {
		w.fail(Durability, "%v has acknowledged %v to %v, but their logs differ up to that zxid", f, z, n)
	}
}

// checkTruncate is called when a log is truncated. No committed record may be removed.
func (w *world) checkTruncate(n *node, after wire.Zxid) {
	j := &n.disk.pendingImage
	last, _ := j.last()
	w.summarize("server %d removes the records after %v from its log, which ended at %v", n.id, after, last)
	if i := j.indexAfter(after); i < len(j.entries) && w.history.isCommitted(j.entries[i].zxid, j.entries[i].cumulativeHash) {
		w.fail(Durability, "%v truncates its log to %v, but %v was committed", n, after, j.entries[i].zxid)
	}
}

// checkRoleEnded is called when a server's role ends.
func (w *world) checkRoleEnded(n *node, o zab.RoleEnded) {
	for _, broken := range []string{"does not follow", "history ends"} {
		switch {
		case !strings.Contains(o.Reason, broken):
		case w.o.Scenario == LogGaps:
			w.result.DetectedLogGaps++
		default:
			w.fail(Synchronization, "%v: %s", n, o.Reason)
		}
	}
	if (o.NeedSnapshot || o.Halt) && !w.o.Scenario.corruptsTree() {
		w.fail(Synchronization, "%v: %s", n, o.Reason)
	}
}

// checkWrite checks the reply to a write. The resulting version must be unique, and higher than all versions that were known
// when the write was sent.
func (r *register) checkWrite(w *world, o *op, version int32) {
	if version <= o.knownVersion {
		w.fail(Linearizability, "%s: the write of %q gets version %d, but version %d was known before it was sent", r.path, o.value, version, o.knownVersion)
	}
	r.recordValue(w, version, o.value)
}

// checkRead checks that a read has returned no older version than the latest one known when the read was sent.
func (r *register) checkRead(w *world, o *op, version int32, value string) {
	if version < o.knownVersion {
		w.fail(Linearizability, "%s: a read returns version %d, but version %d was known before it was sent", r.path, version, o.knownVersion)
	}
	if version >= 0 {
		r.recordValue(w, version, value)
	}
}

// recordValue records the value of a register's version, and checks that no client has seen a different value for it.
func (r *register) recordValue(w *world, version int32, value string) {
	if other, known := r.values[version]; known && other != value {
		w.fail(Linearizability, "%s: version %d has two values, %q and %q", r.path, version, other, value)
	}
	r.values[version] = value
	r.done = max(r.done, version)
}

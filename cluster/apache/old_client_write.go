package apache

import (
	"fmt"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// forwardedBit is set in the xid of every write and session creation that a Troupe server forwards to the old leader.
// The leader copies the xid into the transaction, so every learner can tell forwarded writes from those made at an old
// server. Clients do not set the bit: they count xids from 1, or from the Unix time in seconds.
const forwardedBit = wire.Xid(-1 << 31)

// OldClientWrite is a write or a session creation by a client that is connected to an old server. The zero value means
// none.
type OldClientWrite struct {
	Zxid    wire.Zxid
	Time    int64 // by the old leader's clock, in milliseconds since 1970
	Session wire.SessionID
	Op      wire.OpCode
}

// String describes the write for an operator. A session id starts with the id of the server that created the session.
func (o OldClientWrite) String() string {
	what := "wrote"
	if o.Op == wire.OpCreateSession {
		what = "began"
	}
	return fmt.Sprintf("session %v, which began at server %d, %s at %s (zxid %v)", o.Session, uint64(o.Session)>>56, what,
		time.UnixMilli(o.Time).Format(time.TimeOnly), o.Zxid)
}

// noteOrigin remembers t if a client of an old ZooKeeper server has sent it, and clears forwardedBit from its xid.
// Transactions that the old ensemble generates by itself are ignored: closing sessions, and deleting containers and TTL
// nodes.
func (l *Learner) noteOrigin(t *peermsg.ApacheTxn) {
	own := t.Cxid < 0
	t.Cxid &^= forwardedBit
	switch {
	case t.Session == 0, IsMarkerSession(t.Session, MarkerCutover), IsMarkerSession(t.Session, MarkerBecomeVoter), t.Op == wire.OpCloseSession:
	case !own:
		l.foreignWrite = OldClientWrite{Zxid: t.Zxid, Time: t.Time, Session: t.Session, Op: t.Op}
		if t.Op != wire.OpCreateSession && t.Op != wire.OpError {
			l.foreignChange = l.foreignWrite
		}
	}
}

// OldClientWrite returns the most recent write or session creation by a client that is still connected to an old server.
func (l *Learner) OldClientWrite() OldClientWrite { return l.foreignWrite }

// OldClientChange is like OldClientWrite, but ignores what changes no znode: new sessions, and writes that fail.
func (l *Learner) OldClientChange() OldClientWrite { return l.foreignChange }

package history

import (
	"errors"
	"slices"
	"sync"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// Kind is the kind of an operation.
type Kind string

// The kinds of operations. A register is a znode that sessions read and write for the linearizability check. The kinds
// in the last group are client-side events, which involve no request.
const (
	Read             Kind = "read"     // a read of a register, after a sync
	StaleRead        Kind = "peek"     // a read of a register without a sync
	Write            Kind = "write"    // an unconditional write of a register
	CompareAndSet    Kind = "swap"     // compare-and-set: a write of a register if it has a given version
	Create           Kind = "create"   // creates a znode that no other session creates
	CreateSequential Kind = "sequence" // creates a sequential znode
	CleanupDelete    Kind = "clear"    // deletes znodes that the worker created earlier, to bound the tree

	PipelinedCreate Kind = "push"  // a pipelined create
	PipelinedWrite  Kind = "stamp" // a pipelined write

	JournalCreate Kind = "entry"   // a pipelined sequential create in the session's journal
	JournalMulti  Kind = "posting" // a pipelined multi with a write and such a create
	JournalList   Kind = "audit"   // a getChildren of the journal, without a sync

	AtomicGroupWrite Kind = "group"  // a multi that writes the same value to all znodes of a group, and creates two new znodes
	FailingMulti     Kind = "doomed" // a multi like AtomicGroupWrite, but its last operation must fail
	ReadGroupMember  Kind = "member" // a read of one znode of a group that multis update together
	ReadWholeGroup   Kind = "all"    // a read of all znodes of such a group, in one multiRead

	ReadLists  Kind = "gather" // a read of several list znodes in one multiRead, after a sync
	ListAppend Kind = "append" // a multi that appends to several list znodes if their versions are unchanged

	Increment   Kind = "count"  // increases a counter if it has a given version
	QuotaCreate Kind = "fill"   // a create in a subtree that has a quota
	QuotaWrite  Kind = "refill" // a write in a subtree that has a quota
	QuotaDelete Kind = "drain"  // a delete in a subtree that has a quota
	QuotaList   Kind = "list"   // a getChildren of the znode that has a quota

	SetACL            Kind = "permit" // sets the ACL of a znode of the session
	CreateTTL         Kind = "brief"  // creates a TTL node
	CreateContainer   Kind = "box"    // creates a container
	CreateInContainer Kind = "pack"   // creates a znode in a container
	DeleteInContainer Kind = "unpack" // deletes a container's child, so that the container expires
	ReadTTL           Kind = "glance" // a read of the session's last TTL znode

	CreateEphemeral Kind = "live"  // creates the ephemeral that shows whether the session is alive
	ReadEphemeral   Kind = "look"  // a read of another session's ephemeral, after a sync
	Close           Kind = "close" // closes the session

	LockGuardedWrite Kind = "guard" // a write that succeeds only while the session's lock znode exists

	AddWatch      Kind = "follow" // sets a persistent watch
	Watch         Kind = "watch"  // a read that sets a watch
	ReadWatched   Kind = "see"    // a read of a watched znode that sets no watch
	CreateWatched Kind = "make"   // creates a watched znode
	WriteWatched  Kind = "touch"  // a write of a watched znode
	DeleteWatched Kind = "remove" // a delete of a watched znode

	LockAcquired   Kind = "hold"  // the session has acquired a lock
	WatchFired     Kind = "fired" // a watch has fired
	ConnectionLost Kind = "lost"  // the connection is lost
	DropConnection Kind = "drop"  // the client drops its connection without closing the session, so that the session expires
	SessionExpired Kind = "dead"  // the session has learned that it has expired
)

// readKinds lists the kinds of operations that change nothing, and notes lists the kinds of client-side events.
var (
	readKinds         = []Kind{Read, StaleRead, ReadGroupMember, ReadWholeGroup, ReadLists, QuotaList, JournalList, ReadTTL, ReadEphemeral, AddWatch, Watch, ReadWatched}
	nonOperationKinds = []Kind{LockAcquired, WatchFired, ConnectionLost, DropConnection, SessionExpired}
)

// RegisterOpKinds are the kinds of operations on registers and counters.
var RegisterOpKinds = []Kind{Read, StaleRead, Write, CompareAndSet, Increment}

// Outcome says whether an operation was applied, as far as its client knows.
type Outcome string

// The possible outcomes of an operation.
const (
	Succeeded  Outcome = "done"
	Refused    Outcome = "refused" // the server rejected the operation: a version or existence check failed
	NotApplied Outcome = "notdone" // the operation was certainly not applied
	Unknown    Outcome = "unknown" // the operation may have been applied, may be applied later, or never
)

// Op is one operation of a session. Times are in nanoseconds from the start of the run.
type Op struct {
	Session         int           `json:"session"`
	Server          string        `json:"server,omitempty"` // address of the server that was asked
	Kind            Kind          `json:"kind"`
	Path            string        `json:"path,omitempty"`
	Value           string        `json:"value,omitempty"`   // data written, or the kind of a watch or of its event
	ExpectedVersion int32         `json:"if,omitempty"`      // version that the znode must have
	ConnNumber      int           `json:"conn,omitempty"`    // for pipelined operations: sequence number of the session's connection
	SendOrder       int           `json:"nth,omitempty"`     // for pipelined operations: position in the order in which the session sent them
	Timeout         time.Duration `json:"timeout,omitempty"` // the session's timeout
	Start           time.Duration `json:"begun"`
	End             time.Duration `json:"ended"`
	Outcome         Outcome       `json:"outcome"`
	Result          string        `json:"got,omitempty"`     // data read, or path of the created znode
	Version         int32         `json:"version,omitempty"` // the znode's version in the reply
	Zxid            wire.Zxid     `json:"zxid,omitempty"`    // zxid of the write, or mzxid of the znode that was read
	ReplyZxid       wire.Zxid     `json:"seen,omitempty"`    // the zxid in the reply's header
	Czxid           wire.Zxid     `json:"made,omitempty"`    // czxid of the znode, or of the lock's znode for lock operations; 0 if there is none
	Error           string        `json:"error,omitempty"`
	IsDeliberate    bool          `json:"deliberate,omitempty"` // the client itself has caused this ConnectionLost
}

// IsWrite reports whether the operation is a write.
func (o *Op) IsWrite() bool { return !slices.Contains(readKinds, o.Kind) && !o.IsEvent() }

// Succeeded reports whether the operation is an acknowledged write.
func (o *Op) Succeeded() bool { return o.Outcome == Succeeded && o.IsWrite() }

// IsLocalRead reports whether the operation is a read that a server may answer without a leader.
func (o *Op) IsLocalRead() bool {
	return slices.Contains(readKinds, o.Kind) && !slices.Contains(readsAfterSync, o.Kind)
}

// IsEvent reports whether the operation is a client-side event.
func (o *Op) IsEvent() bool { return slices.Contains(nonOperationKinds, o.Kind) }

// setOutcome sets the outcome from a call's error.
func (o *Op) setOutcome(err error) {
	switch {
	case err == nil, errors.Is(err, wire.NoNode) && slices.Contains([]Kind{ReadEphemeral, ReadTTL, Watch, ReadWatched}, o.Kind):
		o.Outcome = Succeeded // for a read, NoNode is a valid result and not a failure
		return
	case o.IsWrite() && (errors.Is(err, wire.BadVersion) || errors.Is(err, wire.NoNode)), o.Kind != Create && errors.Is(err, wire.NodeExists):
		o.Outcome = Refused
	case client.OutcomeUnknown(err) && o.IsWrite():
		o.Outcome = Unknown
	default:
		o.Outcome = NotApplied
	}
	o.Error = err.Error()
}

// History holds the operations of all sessions, in fixed-size chunks. Growing a single slice would copy gigabytes and
// stall this process, which also forwards the servers' network traffic.
type History struct {
	startedAt time.Time
	mu        sync.Mutex
	chunks    [][]Op        // each chunk has opsPerChunk operations, except the last
	lastWrite time.Duration // when the latest write was acknowledged
}

const opsPerChunk = 1 << 16

// add adds an operation that has just ended.
func (h *History) add(o *Op) {
	h.mu.Lock()
	defer h.mu.Unlock()
	o.End = time.Since(h.startedAt)
	if o.Succeeded() {
		h.lastWrite = o.End
	}
	if k := len(h.chunks); k == 0 || len(h.chunks[k-1]) == opsPerChunk {
		h.chunks = append(h.chunks, make([]Op, 0, opsPerChunk))
	}
	last := &h.chunks[len(h.chunks)-1]
	*last = append(*last, *o)
}

// LastWriteAt returns when the latest write was acknowledged.
func (h *History) LastWriteAt() time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.lastWrite
}

// Ops returns all completed operations, in order of completion.
func (h *History) Ops() []Op {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Concat(h.chunks...)
}

// Since returns the operations that completed at or after time t, possibly preceded by some earlier ones. It also
// returns the total number of operations in the history.
func (h *History) Since(t time.Duration) (recent []Op, total int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	from := 0
	for i, p := range h.chunks {
		total += len(p)
		if p[0].End < t {
			from = i
		}
	}
	return slices.Concat(h.chunks[max(from-1, 0):]...), total
}

package wire

import (
	"fmt"
	"slices"
	"strconv"
)

// OpCode is the type of a request, with ZooKeeper's numbers (ZooDefs).
type OpCode int32

// opSpec is a row of the operations table. To add an operation, put its opcode, its row and its request type into
// one of the files ops_*.go. Implement a read in actors/data/tree/responder, and a write in actors/data/tree/znode.
// Tests report any missing step.
type opSpec struct {
	code       OpCode
	name       string // as in ZooKeeper's documentation
	shortName  string // as in the output of the four-letter words cons and stat
	kind       opKind
	access     Access
	cost       int                // weight in fair scheduling; 0 for a multi, which costs the sum of its operations
	auditName  string             // the operation's name in the audit log; "" if the operation is not audited
	newRequest func() Request     // returns an empty request to decode into; nil if the operation has none
	newReply   func() decodedBody // returns an empty body to decode a reply into; nil if clients get no reply
}

// Access says whether clients may send an operation as a request of its own, and how the server reacts if they may not.
// It does not apply inside a multi: the check operation, for example, is allowed only there.
type Access int

// These values say how the server reacts when a client sends an operation.
const (
	AccessRefused    Access = iota // the request is answered with Unimplemented, and the connection ends
	AccessDisconnect               // the connection is closed without a reply
	AccessGranted
)

// These are the relative costs of operations, by which the server schedules clients fairly.
const (
	costPerPart    = 0
	costPlain      = 1
	costLongReply  = 16  // the reply may be large, and is encoded for each client separately
	costTreeSearch = 128 // the operation visits many znodes
)

type opKind int

const (
	kindRead       opKind = iota // a read, or an operation on the connection
	readsForKeeper               // a read that only ClickHouse's multiRead may contain
	readsInMulti                 // a read that any multiRead may contain
	kindWrite                    // a write: it gets a zxid and is logged
	writesInMulti                // a write that a multi may contain
)

// Opcodes without a request type. Servers send the first two to clients; the others occur only in the WAL.
const (
	OpNotification  OpCode = 0
	OpError         OpCode = -1  // the type of an error inside a multi's reply
	OpNewEpoch      OpCode = -12 // logged at an epoch rollover; does not change the tree
	OpChangeServers OpCode = -13 // logged by the leader to change the membership; OpReconfigured follows with the client's reply
	OpReconfigured  OpCode = -14
)

var otherOps = []opSpec{
	{OpNotification, "notification", "SESS", kindRead, AccessRefused, costPlain, "", nil, newReplyOf[WatchEvent]},
	{OpError, "error", "", kindRead, AccessRefused, costPlain, "", nil, nil},
	{OpNewEpoch, "newEpoch", "", kindRead, AccessRefused, costPlain, "", nil, nil},
	{OpChangeServers, "changeServers", "", kindRead, AccessRefused, costPlain, "", nil, nil},
	{OpReconfigured, "reconfigured", "", kindRead, AccessRefused, costPlain, "", nil, nil},
}

// All opcodes are within this range.
const lowestOp, highestOp OpCode = -15, 508

// opSpecs is indexed by opcode minus lowestOp.
var opSpecs = buildOpTable(readOps, writeOps, watchOps, sessionOps, multiOps, keeperOps, restoreOps, otherOps)

func buildOpTable(lists ...[]opSpec) (all [highestOp - lowestOp]opSpec) {
	for _, o := range slices.Concat(lists...) {
		if all[o.code-lowestOp].name != "" {
			panic(fmt.Sprintf("two operations have the number %d", o.code))
		}
		all[o.code-lowestOp] = o
	}
	return all
}

// noOperation is the empty entry of the operations table that unknown opcodes map to.
var noOperation opSpec

// spec returns the opcode's entry in the operations table.
func (o OpCode) spec() *opSpec {
	i := int64(o) - int64(lowestOp) // compute in 64 bits, since a client may send any opcode
	if i < 0 || i >= int64(len(opSpecs)) {
		return &noOperation
	}
	return &opSpecs[i]
}

// String returns the operation's name in ZooKeeper's documentation.
func (o OpCode) String() string {
	if s := o.spec().name; s != "" {
		return s
	}
	return "op" + strconv.Itoa(int(o))
}

// Short returns the operation's abbreviation in the output of four-letter words.
func (o OpCode) Short() string {
	if s := o.spec().shortName; s != "" {
		return s
	}
	return "NA"
}

// IsWrite reports whether the operation gets a zxid and is logged.
func (o OpCode) IsWrite() bool { return o.spec().kind >= kindWrite }

// Access returns whether clients may send the operation outside a multi.
func (o OpCode) Access() Access { return o.spec().access }

// Audited returns the operation's name in the audit log, or "" if the operation is not audited.
func (o OpCode) Audited() string { return o.spec().auditName }

// allowedInMulti reports whether an operation can be part of a multi or a multiRead.
func (o OpCode) allowedInMulti(read bool) bool {
	kind := o.spec().kind
	return kind == writesInMulti || kind == readsInMulti || kind == readsForKeeper && read
}

// CreateMode is the flags field of a create request.
type CreateMode int32

// The create modes of ZooKeeper.
const (
	ModePersistent           CreateMode = 0
	ModeEphemeral            CreateMode = 1
	ModePersistentSequential CreateMode = 2
	ModeEphemeralSequential  CreateMode = 3
	ModeContainer            CreateMode = 4
	ModeTTL                  CreateMode = 5
	ModeTTLSequential        CreateMode = 6
)

// Valid reports whether the mode exists.
func (m CreateMode) Valid() bool { return m >= ModePersistent && m <= ModeTTLSequential }

// Sequential reports whether the parent's counter is appended to the name.
func (m CreateMode) Sequential() bool {
	return m == ModePersistentSequential || m == ModeEphemeralSequential || m == ModeTTLSequential
}

// Ephemeral reports whether the node is deleted with its session.
func (m CreateMode) Ephemeral() bool { return m == ModeEphemeral || m == ModeEphemeralSequential }

// TTL reports whether the node has a time to live.
func (m CreateMode) TTL() bool { return m == ModeTTL || m == ModeTTLSequential }

// AddWatchMode is the mode field of addWatch.
type AddWatchMode int32

// The modes of addWatch.
const (
	WatchPersistent          AddWatchMode = 0
	WatchPersistentRecursive AddWatchMode = 1
)

// WatcherType selects watches in checkWatches and removeWatches.
type WatcherType int32

// The watcher types of removeWatches. The first two are one-shot watches.
const (
	WatcherChildren   WatcherType = 1
	WatcherData       WatcherType = 2
	WatcherAny        WatcherType = 3
	WatcherPersistent WatcherType = 4
	WatcherRecursive  WatcherType = 5
)

// Valid reports whether the type exists.
func (t WatcherType) Valid() bool { return t >= WatcherChildren && t <= WatcherRecursive }

// EventType is the kind of change that a watch event reports.
type EventType int32

// The event types of ZooKeeper.
const (
	EventNone                EventType = -1
	EventNodeCreated         EventType = 1
	EventNodeDeleted         EventType = 2
	EventNodeDataChanged     EventType = 3
	EventNodeChildrenChanged EventType = 4
)

// StateSyncConnected is the keeper state a server puts into watch events.
const StateSyncConnected int32 = 3

package wire

import "fmt"

// Body is the part of a successful reply after the header. It is immutable, so that other goroutines can encode it.
type Body interface {
	Encode(*Encoder)
}

// decodedBody is a Body that clients can decode. Its byte slices alias the decoder's frame.
type decodedBody interface {
	Body
	decode(*Decoder)
}

// newReplyOf returns a new, empty reply body of type T, for use as a constructor in the operations table.
func newReplyOf[T any, P interface {
	*T
	decodedBody
}]() decodedBody {
	return P(new(T))
}

// noBody is the body constructor for operations whose replies consist of only a header.
func noBody() decodedBody { return nil }

// DecodeReply decodes the body of a successful reply to op. It returns nil if such a reply has no body.
func DecodeReply(op OpCode, d *Decoder) (Body, error) {
	b := d.body(op)
	if d.err != nil {
		return nil, fmt.Errorf("cannot decode the reply to %v: %w", op, d.err)
	}
	return b, nil
}

func (d *Decoder) body(op OpCode) Body {
	empty := op.spec().newReply
	if empty == nil {
		d.fail(UnknownOp(op))
		return nil
	}
	b := empty()
	if b == nil {
		return nil
	}
	b.decode(d)
	return b
}

// ReplyHeader precedes every reply but the one to a ConnectRequest. Xid is that of the request, or a
// special one. Zxid is the last transaction that the server had applied.
type ReplyHeader struct {
	Xid  Xid
	Zxid Zxid
	Err  ErrorCode
}

// ReplyHeaderSize is the length of an encoded ReplyHeader in bytes.
const ReplyHeaderSize = 16

// Reply is the answer to a request, or a watch event. Body may be nil.
type Reply struct {
	ReplyHeader
	Body Body
}

// ReplyFrame appends a whole frame: length, header, body.
func (e *Encoder) ReplyFrame(r *Reply) {
	m := e.BeginFrame()
	e.replyHeader(&r.ReplyHeader)
	if r.Body != nil {
		r.Body.Encode(e)
	}
	e.EndFrame(m)
}

func (e *Encoder) replyHeader(h *ReplyHeader) {
	if e.Xid64 != nil {
		e.Int64(e.Xid64(h.Xid))
	} else {
		e.Int32(int32(h.Xid))
	}
	e.Int64(int64(h.Zxid))
	e.Int32(int32(h.Err))
}

// ReplyHeader reads a reply's header.
func (d *Decoder) ReplyHeader() ReplyHeader {
	return ReplyHeader{Xid(d.Int32()), Zxid(d.Int64()), ErrorCode(d.Int32())}
}

// The reply bodies.
type (
	// PathReply is the reply to create and sync: the path of the znode.
	PathReply struct{ Path string }
	// PathStatReply is the reply to create2, createContainer and createTTL: the new znode's path and Stat.
	PathStatReply struct {
		Path string
		Stat Stat
	}
	// StatReply is the reply to exists, setData and setACL: the znode's Stat.
	StatReply struct{ Stat Stat }
	// DataReply is the reply to getData: the znode's data and Stat.
	DataReply struct {
		Data []byte
		Stat Stat
	}
	// ACLReply is the reply to getACL: the znode's ACL and Stat.
	ACLReply struct {
		ACL  []ACL
		Stat Stat
	}
	// NamesReply is the reply to getChildren and getEphemerals: the children's names, or the ephemerals' paths.
	NamesReply struct {
		Names []string
		Bytes int // total length of the names, if it is known
	}
	// NamesStatReply is the reply to getChildren2: the children's names and the parent's Stat.
	NamesStatReply struct {
		Names []string
		Stat  Stat
		Bytes int
	}
	// ChildrenReply is the reply to ClickHouse Keeper's listWithStatsAndData. Stats and Data are parallel to Names, and
	// empty if they were not requested.
	ChildrenReply struct {
		NamesStatReply
		Stats []Stat
		Data  [][]byte
	}
	// PathsReply is the reply to ClickHouse Keeper's listRecursive: the paths of a znode's descendants, by parent.
	PathsReply struct {
		Lists []PathList
		Count int // total number of paths
		Bytes int // total length of the paths in bytes
	}
	// PathList has the names of one znode's children, and that znode's path with a trailing slash.
	PathList struct {
		Below string
		Names []string
	}
	// CountReply is the reply to getAllChildrenNumber: the number of a znode's descendants.
	CountReply struct{ Count int32 }
	// CodeReply is the reply to addWatch, whose body is just an error code.
	CodeReply struct{ Code ErrorCode }
	// WhoAmIReply answers whoAmI: scheme and user name of each identity.
	WhoAmIReply struct{ Clients []ID }
	// MultiReply is the reply to multi and multiRead, with one result for each operation.
	MultiReply struct{ Results []Result }
	// WatchEvent reports that a watch has fired.
	WatchEvent struct {
		Type  EventType
		State int32
		Path  string
		Zxid  Zxid // the zxid of the change, which is sent in the reply's header
	}
)

// Result is the part of a MultiReply for one operation. It is an error if Err is not OK, or if Op is
// OpError.
type Result struct {
	Op   OpCode
	Err  ErrorCode
	Body Body // nil for delete, check and errors
}

// Encode implements Body.
func (r *PathReply) Encode(e *Encoder)      { e.String(r.Path) }
func (r *PathStatReply) Encode(e *Encoder)  { e.String(r.Path); e.Stat(&r.Stat) }
func (r *StatReply) Encode(e *Encoder)      { e.Stat(&r.Stat) }
func (r *DataReply) Encode(e *Encoder)      { e.Buffer(r.Data); e.Stat(&r.Stat) }
func (r *ACLReply) Encode(e *Encoder)       { e.acls(r.ACL); e.Stat(&r.Stat) }
func (r *NamesReply) Encode(e *Encoder)     { e.Strings(r.Names) }
func (r *NamesStatReply) Encode(e *Encoder) { e.Strings(r.Names); e.Stat(&r.Stat) }
func (r *ChildrenReply) Encode(e *Encoder)  { encodeAll(r, e) }
func (r *PathsReply) Encode(e *Encoder)     { encodeAll(r, e) }
func (r *CountReply) Encode(e *Encoder)     { e.Int32(r.Count) }
func (r *CodeReply) Encode(e *Encoder)      { e.Int32(int32(r.Code)) }

func (r *PathReply) decode(d *Decoder)      { r.Path = d.String() }
func (r *PathStatReply) decode(d *Decoder)  { r.Path, r.Stat = d.String(), d.Stat() }
func (r *StatReply) decode(d *Decoder)      { r.Stat = d.Stat() }
func (r *DataReply) decode(d *Decoder)      { r.Data, r.Stat = d.Buffer(), d.Stat() }
func (r *ACLReply) decode(d *Decoder)       { r.ACL, r.Stat = d.acls(), d.Stat() }
func (r *NamesReply) decode(d *Decoder)     { r.Names = d.Strings() }
func (r *NamesStatReply) decode(d *Decoder) { r.Names, r.Stat = d.Strings(), d.Stat() }
func (r *CountReply) decode(d *Decoder)     { r.Count = d.Int32() }
func (r *CodeReply) decode(d *Decoder)      { r.Code = ErrorCode(d.Int32()) }

func (r *ChildrenReply) decode(d *Decoder) {
	r.NamesStatReply.decode(d)
	for range d.Count(StatSize) {
		r.Stats = append(r.Stats, d.Stat())
	}
	for range d.Count(4) {
		r.Data = append(r.Data, d.Buffer())
	}
}

// Encode implements Body.
func (r *WhoAmIReply) Encode(e *Encoder) {
	e.Int32(int32(len(r.Clients)))
	for _, c := range r.Clients {
		e.String(c.Scheme)
		e.String(c.ID)
	}
}

func (r *WhoAmIReply) decode(d *Decoder) {
	r.Clients = make([]ID, d.Count(8))
	for i := range r.Clients {
		r.Clients[i] = ID{d.String(), d.String()}
	}
}

// Encode implements Body.
func (r *WatchEvent) Encode(e *Encoder) {
	e.Int32(int32(r.Type))
	e.Int32(r.State)
	e.String(r.Path)
}

func (r *WatchEvent) decode(d *Decoder) {
	r.Type, r.State, r.Path = EventType(d.Int32()), d.Int32(), d.String()
}

// WatchEvent reads the body of a notification.
func (d *Decoder) WatchEvent() *WatchEvent {
	r := new(WatchEvent)
	r.decode(d)
	return r
}

// Encode implements Body.
func (r *MultiReply) Encode(e *Encoder) {
	for i := range r.Results {
		e.result(&r.Results[i])
	}
	e.multiHeader(-1, true, -1)
}

func (r *MultiReply) decode(d *Decoder) {
	for {
		op, done, code := d.multiHeader()
		switch {
		case done || d.err != nil:
			return
		case op == OpError:
			r.Results = append(r.Results, Result{Op: OpError, Err: ErrorCode(d.Int32())})
		case op.allowedInMulti(true) && code != OK: // a failed read in the format that ClickHouse expects
			r.Results = append(r.Results, Result{Op: OpError, Err: code})
		case op.allowedInMulti(true):
			r.Results = append(r.Results, Result{Op: op, Body: d.body(op)})
		default:
			d.fail(fmt.Errorf("the reply to a multi request contains the unexpected operation %v", op))
		}
	}
}

func (e *Encoder) result(r *Result) {
	if r.Op == OpError || r.Err != OK {
		e.multiHeader(OpError, false, r.Err)
		e.Int32(int32(r.Err))
		return
	}
	e.multiHeader(r.Op, false, OK)
	if r.Body != nil {
		r.Body.Encode(e)
	}
}

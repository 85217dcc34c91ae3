package wire

// Operations that Troupe adds for the export and restore of subtrees. The writes are only allowed in a multi, from
// cluster version ClusterVersionRestore on. Earlier releases and Apache ZooKeeper answer such a multi with
// MarshallingError.
const (
	OpRaiseCounters OpCode = 400
	OpMultiSetACL   OpCode = 401 // a SetACL inside a multi, where ZooKeeper's own opcode is not allowed
	OpGetKind       OpCode = 402
)

var restoreOps = []operation{
	{OpRaiseCounters, "raiseCounters", "", writesInMulti, AccessRefused, plain, "raiseCounters", request[RaiseCounters], noBody},
	{OpMultiSetACL, "multiSetACL", "SETA", writesInMulti, AccessRefused, plain, "setAcl", func() Request { return &SetACL{InMulti: true} }, reply[StatReply]},
	{OpGetKind, "getKind", "", reads, AccessGranted, plain, "", request[GetKind], reply[KindReply]},
}

// RaiseCounters raises a znode's version, aversion and sequence counter to at least the given values, for restoring a
// subtree. It changes no zxid and fires no watch. It needs the ADMIN permission, unless the same multi has created the
// znode.
type RaiseCounters struct {
	Path              string
	Version, Aversion int32
	Sequence          int32 // the number of the next sequential child
}

// Op implements Request.
func (*RaiseCounters) Op() OpCode { return OpRaiseCounters }

func (r *RaiseCounters) encode(e *Encoder) {
	e.String(r.Path)
	e.Int32(r.Version)
	e.Int32(r.Aversion)
	e.Int32(r.Sequence)
}

func (r *RaiseCounters) decode(d *Decoder) {
	r.Path, r.Version, r.Aversion, r.Sequence = d.writePath(), d.Int32(), d.Int32(), d.Int32()
}

func (r *RaiseCounters) withPaths(to func(string) string) Request {
	c := *r
	c.Path = to(c.Path)
	return &c
}

// GetKind asks whether a znode is a container or has a TTL, which its Stat does not show. It needs the READ permission.
type GetKind struct{ Path string }

// Op implements Request.
func (*GetKind) Op() OpCode { return OpGetKind }

func (r *GetKind) encode(e *Encoder)                        { e.String(r.Path) }
func (r *GetKind) decode(d *Decoder)                        { r.Path = d.path() }
func (r *GetKind) withPaths(to func(string) string) Request { return &GetKind{to(r.Path)} }

// KindReply is the reply to Troupe's getKind request. It says whether a znode is persistent, ephemeral, a container or
// a TTL node.
type KindReply struct {
	Kind NodeKind
	TTL  int64 // in milliseconds; 0 for other kinds
}

// Encode implements Body.
func (r *KindReply) Encode(e *Encoder) { e.Int32(int32(r.Kind)); e.Int64(r.TTL) }
func (r *KindReply) decode(d *Decoder) { r.Kind, r.TTL = NodeKind(d.Int32()), d.Int64() }

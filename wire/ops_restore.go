package wire

// Operations that Troupe adds for the export and restore of subtrees. The writes are only allowed in a multi, from
// cluster version ClusterVersionSubtreeRestore on. Apache ZooKeeper answers such a multi with
// MarshallingError.
const (
	OpRaiseVersions OpCode = 400
	OpMultiSetACL   OpCode = 401 // a SetACL inside a multi, where ZooKeeper's own opcode is not allowed
	OpGetNodeKind   OpCode = 402
)

var restoreOps = []opSpec{
	{OpRaiseVersions, "raiseCounters", "", writesInMulti, AccessRefused, costPlain, "raiseCounters", newRequestOf[RaiseVersions], noBody},
	{OpMultiSetACL, "multiSetACL", "SETA", writesInMulti, AccessRefused, costPlain, "setAcl",
		func() Request { return &SetACL{InMulti: true} }, newReplyOf[StatReply]},
	{OpGetNodeKind, "getKind", "", kindRead, AccessGranted, costPlain, "", newRequestOf[GetNodeKind], newReplyOf[NodeKindReply]},
}

// RaiseVersions raises a znode's version, aversion and sequence counter to at least the given values, for restoring a
// subtree. It changes no zxid and fires no watch. It needs the ADMIN permission, unless the same multi has created the
// znode.
type RaiseVersions struct {
	Path              string
	Version, Aversion int32
	NextSequence      int32 // the number of the next sequential child
}

// Op implements Request.
func (*RaiseVersions) Op() OpCode { return OpRaiseVersions }

func (r *RaiseVersions) encode(e *Encoder) {
	e.String(r.Path)
	e.Int32(r.Version)
	e.Int32(r.Aversion)
	e.Int32(r.NextSequence)
}

func (r *RaiseVersions) decode(d *Decoder) {
	r.Path, r.Version, r.Aversion, r.NextSequence = d.writePath(), d.Int32(), d.Int32(), d.Int32()
}

func (r *RaiseVersions) withPaths(to func(string) string) Request {
	c := *r
	c.Path = to(c.Path)
	return &c
}

// GetNodeKind asks whether a znode is a container or has a TTL, which its Stat does not show. It needs the READ permission.
type GetNodeKind struct{ Path string }

// Op implements Request.
func (*GetNodeKind) Op() OpCode { return OpGetNodeKind }

func (r *GetNodeKind) encode(e *Encoder)                        { e.String(r.Path) }
func (r *GetNodeKind) decode(d *Decoder)                        { r.Path = d.path() }
func (r *GetNodeKind) withPaths(to func(string) string) Request { return &GetNodeKind{to(r.Path)} }

// NodeKindReply is the reply to Troupe's getKind request. It says whether a znode is persistent, ephemeral, a container or
// a TTL node.
type NodeKindReply struct {
	Kind NodeKind
	TTL  int64 // in milliseconds; 0 for other kinds
}

// Encode implements Body.
func (r *NodeKindReply) Encode(e *Encoder) { e.Int32(int32(r.Kind)); e.Int64(r.TTL) }
func (r *NodeKindReply) decode(d *Decoder) { r.Kind, r.TTL = NodeKind(d.Int32()), d.Int64() }

package wire

// Operations that read the tree.
const (
	OpExists               OpCode = 3
	OpGetData              OpCode = 4
	OpGetACL               OpCode = 6
	OpGetChildren          OpCode = 8
	OpGetChildren2         OpCode = 12
	OpGetAllChildrenNumber OpCode = 104
	OpGetEphemerals        OpCode = 103
)

var readOps = []opSpec{
	{OpExists, "exists", "EXIS", readsForKeeper, AccessGranted, costPlain, "", newRequestOf[Exists], newReplyOf[StatReply]},
	{OpGetData, "getData", "GETD", readsInMulti, AccessGranted, costPlain, "", newRequestOf[GetData], newReplyOf[DataReply]},
	{OpGetACL, "getACL", "GETA", kindRead, AccessGranted, costLongReply, "", newRequestOf[GetACL], newReplyOf[ACLReply]},
	{OpGetChildren, "getChildren", "GETC", readsInMulti, AccessGranted, costPlain, "", newRequestOf[GetChildren], newReplyOf[NamesReply]},
	{OpGetChildren2, "getChildren2", "GETC", readsForKeeper, AccessGranted, costPlain, "",
		func() Request { return &GetChildren{WithStat: true} }, newReplyOf[NamesStatReply]},
	{OpGetAllChildrenNumber, "getAllChildrenNumber", "GETACN", kindRead, AccessGranted, costTreeSearch,
		"", newRequestOf[GetAllChildrenNumber], newReplyOf[CountReply]},
	{OpGetEphemerals, "getEphemerals", "GETE", kindRead, AccessGranted, costTreeSearch, "", newRequestOf[GetEphemerals], newReplyOf[NamesReply]},
}

// Exists asks for a znode's Stat, and may set a watch, even if the znode does not exist.
type Exists struct {
	Path  string
	Watch bool
}

// Op implements Request.
func (*Exists) Op() OpCode { return OpExists }

func (r *Exists) encode(e *Encoder)                        { e.String(r.Path); e.Bool(r.Watch) }
func (r *Exists) decode(d *Decoder)                        { r.Path, r.Watch = d.path(), d.Bool() }
func (r *Exists) withPaths(to func(string) string) Request { c := *r; c.Path = to(c.Path); return &c }

// GetData asks for a znode's data and Stat.
type GetData struct {
	Path  string
	Watch bool
}

// Op implements Request.
func (*GetData) Op() OpCode { return OpGetData }

func (r *GetData) encode(e *Encoder)                        { e.String(r.Path); e.Bool(r.Watch) }
func (r *GetData) decode(d *Decoder)                        { r.Path, r.Watch = d.path(), d.Bool() }
func (r *GetData) withPaths(to func(string) string) Request { c := *r; c.Path = to(c.Path); return &c }

// GetACL asks for a znode's ACL and Stat.
type GetACL struct{ Path string }

// Op implements Request.
func (*GetACL) Op() OpCode { return OpGetACL }

func (r *GetACL) encode(e *Encoder)                        { e.String(r.Path) }
func (r *GetACL) decode(d *Decoder)                        { r.Path = d.path() }
func (r *GetACL) withPaths(to func(string) string) Request { c := *r; c.Path = to(c.Path); return &c }

// GetChildren asks for the names of a znode's children. WithStat makes it a getChildren2.
type GetChildren struct {
	Path     string
	Watch    bool
	WithStat bool
}

// Op implements Request.
func (r *GetChildren) Op() OpCode {
	if r.WithStat {
		return OpGetChildren2
	}
	return OpGetChildren
}

func (r *GetChildren) encode(e *Encoder) { e.String(r.Path); e.Bool(r.Watch) }
func (r *GetChildren) decode(d *Decoder) { r.Path, r.Watch = d.path(), d.Bool() }
func (r *GetChildren) withPaths(to func(string) string) Request {
	c := *r
	c.Path = to(c.Path)
	return &c
}

// GetAllChildrenNumber asks for the number of a znode's descendants.
type GetAllChildrenNumber struct{ Path string }

// Op implements Request.
func (*GetAllChildrenNumber) Op() OpCode { return OpGetAllChildrenNumber }

func (r *GetAllChildrenNumber) encode(e *Encoder) { e.String(r.Path) }
func (r *GetAllChildrenNumber) decode(d *Decoder) { r.Path = d.path() }
func (r *GetAllChildrenNumber) withPaths(to func(string) string) Request {
	c := *r
	c.Path = to(c.Path)
	return &c
}

// GetEphemerals asks for the ephemerals of the client's session whose paths begin with a prefix.
type GetEphemerals struct{ Prefix string }

// Op implements Request.
func (*GetEphemerals) Op() OpCode { return OpGetEphemerals }

func (r *GetEphemerals) encode(e *Encoder) { e.String(r.Prefix) }
func (r *GetEphemerals) decode(d *Decoder) { r.Prefix = d.String() }
func (r *GetEphemerals) withPaths(to func(string) string) Request {
	c := *r
	c.Prefix = to(c.Prefix)
	return &c
}

package wire

// Operations that ClickHouse Keeper adds to ZooKeeper's. ClickHouse uses only those that a server announces: see
// Features.
const (
	OpFilteredList      OpCode = 500
	OpCheckNotExists    OpCode = 501
	OpCreateIfNotExists OpCode = 502
	OpRemoveRecursive   OpCode = 503
	OpCheckStat         OpCode = 504
	OpTryRemove         OpCode = 505
	OpListWithData      OpCode = 506
	OpListRecursive     OpCode = 507
)

var keeperOps = []opSpec{
	{OpFilteredList, "filteredList", "GETC", readsForKeeper, AccessGranted, costPlain, "", func() Request { return &ListChildren{} },
		newReplyOf[NamesStatReply]},
	{OpListWithData, "listWithStatsAndData", "GETC", readsForKeeper, AccessGranted, costLongReply, "",
		func() Request { return &ListChildren{More: true} }, newReplyOf[ChildrenReply]},
	{OpListRecursive, "listRecursive", "GETC", kindRead, AccessGranted, costTreeSearch, "", newRequestOf[ListRecursive], newReplyOf[NamesReply]},
	{OpCheckNotExists, "checkNotExists", "CHEC", writesInMulti, AccessGranted, costPlain, "", newRequestOf[CheckNotExists], noBody},
	{OpCheckStat, "checkStat", "CHEC", writesInMulti, AccessGranted, costPlain, "", newRequestOf[CheckStat], noBody},
	{OpCreateIfNotExists, "createIfNotExists", "CREA", writesInMulti, AccessGranted, costPlain, "create",
		func() Request { return &Create{Kind: OpCreateIfNotExists} }, newReplyOf[PathReply]},
	{OpTryRemove, "tryRemove", "DELE", writesInMulti, AccessGranted, costPlain, "delete", newRequestOf[TryRemove], noBody},
	{OpRemoveRecursive, "removeRecursive", "DELE", writesInMulti, AccessGranted, costLongReply, "deleteRecursive", newRequestOf[RemoveRecursive], noBody},
}

// OfKeeper reports whether the operation exists only in ClickHouse Keeper.
func (o OpCode) OfKeeper() bool { return o >= OpFilteredList && o < highestOp }

// ChildKind is the filter of a ListChildren request: all children, or only the persistent or the ephemeral ones.
type ChildKind uint8

// The kinds of children.
const (
	AllChildren ChildKind = iota
	PersistentChildren
	EphemeralChildren
)

// Fits reports whether a child passes the filter, given whether the child is ephemeral.
func (k ChildKind) Fits(ephemeral bool) bool {
	return k != PersistentChildren && k != EphemeralChildren || ephemeral == (k == EphemeralChildren)
}

// ListChildren is ClickHouse Keeper's request for the children of a znode that match a filter. If More is set, it is a
// listWithStatsAndData request, which can also return the children's Stats and data.
type ListChildren struct {
	Path        string
	Watch       bool
	Kind        ChildKind
	More        bool
	Stats, Data bool
}

// Op implements Request.
func (r *ListChildren) Op() OpCode {
	if r.More {
		return OpListWithData
	}
	return OpFilteredList
}

func (r *ListChildren) encode(e *Encoder) {
	e.String(r.Path)
	e.Bool(r.Watch)
	e.buf = append(e.buf, byte(r.Kind))
	if r.More {
		e.Bool(r.Stats)
		e.Bool(r.Data)
	}
}

func (r *ListChildren) decode(d *Decoder) {
	r.Path, r.Watch = d.path(), d.Bool()
	if b := d.take(1); b != nil {
		r.Kind = ChildKind(b[0])
	}
	if r.More {
		r.Stats, r.Data = d.Bool(), d.Bool()
	}
}

func (r *ListChildren) withPaths(to func(string) string) Request {
	c := *r
	c.Path = to(c.Path)
	return &c
}

// ListRecursive lists the paths of a znode's descendants, up to Limit.
type ListRecursive struct {
	Path  string
	Limit uint32
}

// Op implements Request.
func (*ListRecursive) Op() OpCode { return OpListRecursive }

func (r *ListRecursive) encode(e *Encoder) { e.String(r.Path); e.Int32(int32(r.Limit)) }
func (r *ListRecursive) decode(d *Decoder) { r.Path, r.Limit = d.path(), uint32(d.Int32()) }
func (r *ListRecursive) withPaths(to func(string) string) Request {
	c := *r
	c.Path = to(c.Path)
	return &c
}

// CheckNotExists fails if the znode exists and has the given version. -1 matches any version.
type CheckNotExists struct {
	Path    string
	Version int32
}

// Op implements Request.
func (*CheckNotExists) Op() OpCode { return OpCheckNotExists }

func (r *CheckNotExists) encode(e *Encoder) { e.String(r.Path); e.Int32(r.Version) }
func (r *CheckNotExists) decode(d *Decoder) { r.Path, r.Version = d.writePath(), d.Int32() }
func (r *CheckNotExists) withPaths(to func(string) string) Request {
	c := *r
	c.Path = to(c.Path)
	return &c
}

// CheckStat fails if the znode does not have the given version and Stat. Fields that are -1 match any value.
type CheckStat struct {
	Path    string
	Version int32
	Stat    Stat
}

// Op implements Request.
func (*CheckStat) Op() OpCode { return OpCheckStat }

func (r *CheckStat) encode(e *Encoder) { e.String(r.Path); e.Int32(r.Version); e.Stat(&r.Stat) }
func (r *CheckStat) decode(d *Decoder) {
	r.Path, r.Version, r.Stat = d.writePath(), d.Int32(), d.Stat()
}
func (r *CheckStat) withPaths(to func(string) string) Request {
	c := *r
	c.Path = to(c.Path)
	return &c
}

// TryRemove deletes a znode if it exists, has the given version, and has no children. Otherwise it does nothing.
type TryRemove struct {
	Path    string
	Version int32
}

// Op implements Request.
func (*TryRemove) Op() OpCode { return OpTryRemove }

func (r *TryRemove) encode(e *Encoder) { e.String(r.Path); e.Int32(r.Version) }
func (r *TryRemove) decode(d *Decoder) { r.Path, r.Version = d.writePath(), d.Int32() }
func (r *TryRemove) withPaths(to func(string) string) Request {
	c := *r
	c.Path = to(c.Path)
	return &c
}

// RemoveRecursive deletes a znode and its descendants. It fails if they number more than Limit.
type RemoveRecursive struct {
	Path  string
	Limit uint32
}

// Op implements Request.
func (*RemoveRecursive) Op() OpCode { return OpRemoveRecursive }

func (r *RemoveRecursive) encode(e *Encoder) { e.String(r.Path); e.Int32(int32(r.Limit)) }
func (r *RemoveRecursive) decode(d *Decoder) { r.Path, r.Limit = d.writePath(), uint32(d.Int32()) }
func (r *RemoveRecursive) withPaths(to func(string) string) Request {
	c := *r
	c.Path = to(c.Path)
	return &c
}

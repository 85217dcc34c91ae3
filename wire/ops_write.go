package wire

import "errors"

// Operations that write to the tree. They are logged.
const (
	OpCreate          OpCode = 1
	OpCreate2         OpCode = 15
	OpCreateContainer OpCode = 19
	OpCreateTTL       OpCode = 21
	OpDelete          OpCode = 2
	OpSetData         OpCode = 5
	OpSetACL          OpCode = 7
	OpCheck           OpCode = 13
	OpReconfig        OpCode = 16
	OpDeleteContainer OpCode = 20 // logged by the leader when it deletes empty containers and expired nodes; clients may not send it
)

var writeOps = []opSpec{
	{OpCreate, "create", "CREA", writesInMulti, AccessGranted, costPlain, "create", func() Request { return &Create{Kind: OpCreate} }, newReplyOf[PathReply]},
	{OpCreate2, "create2", "CREA", writesInMulti, AccessGranted, costPlain, "create",
		func() Request { return &Create{Kind: OpCreate2} }, newReplyOf[PathStatReply]},
	{OpCreateContainer, "createContainer", "CREA", writesInMulti, AccessGranted, costPlain, "create",
		func() Request { return &Create{Kind: OpCreateContainer} }, newReplyOf[PathStatReply]},
	{OpCreateTTL, "createTTL", "CREA", writesInMulti, AccessGranted, costPlain, "create",
		func() Request { return &Create{Kind: OpCreateTTL} }, newReplyOf[PathStatReply]},
	{OpDelete, "delete", "DELE", writesInMulti, AccessGranted, costPlain, "delete", newRequestOf[Delete], noBody},
	{OpSetData, "setData", "SETD", writesInMulti, AccessGranted, costPlain, "setData", newRequestOf[SetData], newReplyOf[StatReply]},
	{OpSetACL, "setACL", "SETA", kindWrite, AccessGranted, costPlain, "setAcl", newRequestOf[SetACL], newReplyOf[StatReply]},
	{OpCheck, "check", "CHEC", writesInMulti, AccessRefused, costPlain, "", newRequestOf[Check], noBody},
	{OpReconfig, "reconfig", "RECO", kindWrite, AccessGranted, costPlain, "reconfig", newRequestOf[Reconfig], newReplyOf[DataReply]},
	{OpDeleteContainer, "deleteContainer", "", kindWrite, AccessDisconnect, costPlain, "", newRequestOf[DeleteContainer], nil},
}

var errNullPath = errors.New("null path")

// NullPath represents a path that is null on the wire. ZooKeeper decodes a write with such a path, and fails only when
// it uses the path. No znode has this path.
const NullPath = "\x00null"

// writePath decodes the path of a write request. A null path is not a decoding error, but becomes NullPath.
func (d *Decoder) writePath() string {
	s, null := d.nullString()
	if null && d.err == nil {
		return NullPath
	}
	return s
}

// path decodes a request's path, and fails on a null path, as ZooKeeper does. An empty path is left for the operation
// to validate.
func (d *Decoder) path() string {
	s, null := d.nullString()
	if null && d.err == nil {
		d.err = errNullPath
	}
	return s
}

// Create creates a znode. Kind is OpCreate, OpCreate2, OpCreateContainer or OpCreateTTL, which differ
// in their replies and in the modes that they allow. Without a Kind, it is the operation that Mode needs.
type Create struct {
	Kind OpCode
	Path string
	Data []byte
	ACL  []ACL
	Mode CreateMode
	TTL  int64 // in milliseconds; for OpCreateTTL only
}

// Op implements Request.
func (r *Create) Op() OpCode {
	switch {
	case r.Kind != 0:
		return r.Kind
	case r.Mode == ModeContainer:
		return OpCreateContainer
	case r.Mode.TTL():
		return OpCreateTTL
	}
	return OpCreate
}

func (r *Create) encode(e *Encoder) {
	e.String(r.Path)
	e.Buffer(r.Data)
	e.acls(r.ACL)
	e.Int32(int32(r.Mode))
	if r.Op() == OpCreateTTL {
		e.Int64(r.TTL)
	}
}

func (r *Create) decode(d *Decoder) {
	r.Path, r.Data, r.ACL, r.Mode = d.writePath(), d.Buffer(), d.acls(), CreateMode(d.Int32())
	if r.Kind == OpCreateTTL {
		r.TTL = d.Int64()
	}
}

func (r *Create) withPaths(to func(string) string) Request { c := *r; c.Path = to(c.Path); return &c }

// Delete deletes a znode if it has the given version. -1 matches any version.
type Delete struct {
	Path    string
	Version int32
}

// Op implements Request.
func (*Delete) Op() OpCode { return OpDelete }

func (r *Delete) encode(e *Encoder)                        { e.String(r.Path); e.Int32(r.Version) }
func (r *Delete) decode(d *Decoder)                        { r.Path, r.Version = d.writePath(), d.Int32() }
func (r *Delete) withPaths(to func(string) string) Request { c := *r; c.Path = to(c.Path); return &c }

// SetData replaces a znode's data if it has the given version.
type SetData struct {
	Path    string
	Data    []byte
	Version int32
}

// Op implements Request.
func (*SetData) Op() OpCode { return OpSetData }

func (r *SetData) encode(e *Encoder) { e.String(r.Path); e.Buffer(r.Data); e.Int32(r.Version) }
func (r *SetData) decode(d *Decoder) {
	r.Path, r.Data, r.Version = d.writePath(), d.Buffer(), d.Int32()
}

func (r *SetData) withPaths(to func(string) string) Request { c := *r; c.Path = to(c.Path); return &c }

// SetACL replaces a znode's ACL if it has the given aversion.
type SetACL struct {
	Path    string
	ACL     []ACL
	Version int32
	InMulti bool // the request is sent with the opcode OpMultiSetACL
}

// Op implements Request.
func (r *SetACL) Op() OpCode {
	if r.InMulti {
		return OpMultiSetACL
	}
	return OpSetACL
}

func (r *SetACL) encode(e *Encoder)                        { e.String(r.Path); e.acls(r.ACL); e.Int32(r.Version) }
func (r *SetACL) decode(d *Decoder)                        { r.Path, r.ACL, r.Version = d.writePath(), d.acls(), d.Int32() }
func (r *SetACL) withPaths(to func(string) string) Request { c := *r; c.Path = to(c.Path); return &c }

// Check fails if the znode does not have the given version.
type Check struct {
	Path    string
	Version int32
}

// Op implements Request.
func (*Check) Op() OpCode { return OpCheck }

func (r *Check) encode(e *Encoder)                        { e.String(r.Path); e.Int32(r.Version) }
func (r *Check) decode(d *Decoder)                        { r.Path, r.Version = d.writePath(), d.Int32() }
func (r *Check) withPaths(to func(string) string) Request { c := *r; c.Path = to(c.Path); return &c }

// Reconfig changes the ensemble's membership (dynamic reconfiguration).
type Reconfig struct {
	Joining, Leaving, NewMembers string
	ConfigID                     int64
}

// Op implements Request.
func (*Reconfig) Op() OpCode { return OpReconfig }

func (r *Reconfig) encode(e *Encoder) {
	for _, s := range []string{r.Joining, r.Leaving, r.NewMembers} {
		if s == "" {
			e.Int32(-1) // null, since an empty list would ask for an ensemble without servers
		} else {
			e.String(s)
		}
	}
	e.Int64(r.ConfigID)
}

func (r *Reconfig) decode(d *Decoder) {
	r.Joining, r.Leaving, r.NewMembers, r.ConfigID = d.String(), d.String(), d.String(), d.Int64()
}

func (r *Reconfig) withPaths(func(string) string) Request { return r }

// DeleteContainer deletes a container or TTL node that the server has found empty or expired, if it
// still has the same czxid and mtime, and no children.
type DeleteContainer struct {
	Path  string
	Czxid Zxid
	Mtime int64
}

// Op implements Request.
func (*DeleteContainer) Op() OpCode { return OpDeleteContainer }

func (r *DeleteContainer) encode(e *Encoder) {
	e.String(r.Path)
	e.Int64(int64(r.Czxid))
	e.Int64(r.Mtime)
}

func (r *DeleteContainer) decode(d *Decoder) {
	r.Path, r.Czxid, r.Mtime = d.path(), Zxid(d.Int64()), d.Int64()
}

func (r *DeleteContainer) withPaths(to func(string) string) Request {
	c := *r
	c.Path = to(c.Path)
	return &c
}

// HasEmptyMembership reports whether an encoded Reconfig has an empty string as its new membership, as opposed to null.
func HasEmptyMembership(body []byte) bool {
	d := Decoder{buf: body}
	_, _ = d.String(), d.String() // skip the lists of joining and leaving servers
	list, null := d.nullString()
	return list == "" && !null && d.err == nil
}

package wire

import "slices"

// Operations on watches.
const (
	OpSetWatches    OpCode = 101
	OpSetWatches2   OpCode = 105
	OpAddWatch      OpCode = 106
	OpCheckWatches  OpCode = 17
	OpRemoveWatches OpCode = 18
)

var watchOps = []opSpec{
	{OpSetWatches, "setWatches", "SETW", kindRead, AccessGranted, costPerPart, "", func() Request { return &SetWatches{Kind: OpSetWatches} }, noBody},
	{OpSetWatches2, "setWatches2", "STW2", kindRead, AccessGranted, costPerPart, "", func() Request { return &SetWatches{Kind: OpSetWatches2} }, noBody},
	{OpAddWatch, "addWatch", "ADDW", kindRead, AccessGranted, costPlain, "", newRequestOf[AddWatch], newReplyOf[CodeReply]},
	{OpCheckWatches, "checkWatches", "CHKW", kindRead, AccessGranted, costPlain, "", func() Request { return &Watches{Kind: OpCheckWatches} }, noBody},
	{OpRemoveWatches, "removeWatches", "REMW", kindRead, AccessGranted, costPlain, "", func() Request { return &Watches{Kind: OpRemoveWatches} }, noBody},
}

// SetWatches re-registers a client's watches after a reconnect. Only its setWatches2 form can carry persistent and
// recursive watches.
type SetWatches struct {
	Kind                                      OpCode
	Relative                                  Zxid
	Data, Exist, Child, Persistent, Recursive []string
}

// Op implements Request.
func (r *SetWatches) Op() OpCode { return r.Kind }

func (r *SetWatches) encode(e *Encoder) {
	e.Int64(int64(r.Relative))
	e.Strings(r.Data)
	e.Strings(r.Exist)
	e.Strings(r.Child)
	if r.Kind == OpSetWatches2 {
		e.Strings(r.Persistent)
		e.Strings(r.Recursive)
	}
}

func (r *SetWatches) decode(d *Decoder) {
	r.Relative = Zxid(d.Int64())
	r.Data, r.Exist, r.Child = d.Strings(), d.Strings(), d.Strings()
	if r.Kind == OpSetWatches2 {
		r.Persistent, r.Recursive = d.Strings(), d.Strings()
	}
}

func (r *SetWatches) parts() int {
	return len(r.Data) + len(r.Exist) + len(r.Child) + len(r.Persistent) + len(r.Recursive)
}

func (r *SetWatches) withPaths(to func(string) string) Request {
	c := *r
	for _, list := range []*[]string{&c.Data, &c.Exist, &c.Child, &c.Persistent, &c.Recursive} {
		*list = slices.Clone(*list)
		for i, path := range *list {
			(*list)[i] = to(path)
		}
	}
	return &c
}

// AddWatch sets a persistent watch.
type AddWatch struct {
	Path string
	Mode AddWatchMode
}

// Op implements Request.
func (*AddWatch) Op() OpCode { return OpAddWatch }

func (r *AddWatch) encode(e *Encoder)                        { e.String(r.Path); e.Int32(int32(r.Mode)) }
func (r *AddWatch) decode(d *Decoder)                        { r.Path, r.Mode = d.String(), AddWatchMode(d.Int32()) }
func (r *AddWatch) withPaths(to func(string) string) Request { c := *r; c.Path = to(c.Path); return &c }

// Watches checks whether watches exist (OpCheckWatches), or removes them (OpRemoveWatches).
type Watches struct {
	Kind OpCode
	Path string
	Type WatcherType
}

// Op implements Request.
func (r *Watches) Op() OpCode { return r.Kind }

func (r *Watches) encode(e *Encoder)                        { e.String(r.Path); e.Int32(int32(r.Type)) }
func (r *Watches) decode(d *Decoder)                        { r.Path, r.Type = d.String(), WatcherType(d.Int32()) }
func (r *Watches) withPaths(to func(string) string) Request { c := *r; c.Path = to(c.Path); return &c }

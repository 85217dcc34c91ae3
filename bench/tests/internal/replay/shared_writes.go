package replay

import (
	"reflect"
	"slices"

	"troupe/bench/clients"
	"troupe/wire"
)

// sharedWrite is a write to a znode that all workers share. The write's unique data identify it in the final tree.
type sharedWrite struct {
	data    string
	set     bool // true for a setData of SharedSetDataPath; false for a sequential create
	zxid    wire.Zxid
	path    string // path of the created znode, if the reply is known
	version int32  // version after the set, if the reply is known
	mzxid   wire.Zxid
}

// sharedWrites returns the writes that a request makes to the shared subtree if it is applied.
func sharedWrites(o *clients.LoggedRequest) []sharedWrite {
	multi, ok := o.Request.(*wire.Multi)
	if !ok {
		return appendSharedWrite(nil, o.Request, o.Body, o.Zxid)
	}
	var all []sharedWrite
	reply, _ := o.Body.(*wire.MultiReply)
	for i, inner := range multi.Ops {
		var body wire.Body
		if reply != nil && i < len(reply.Results) {
			body = reply.Results[i].Body
		}
		all = appendSharedWrite(all, inner, body, o.Zxid)
	}
	return all
}

// appendSharedWrite appends an entry for the request if it writes to a znode that all workers share.
func appendSharedWrite(all []sharedWrite, req wire.Request, body wire.Body, zxid wire.Zxid) []sharedWrite {
	switch r := req.(type) {
	case *wire.Create:
		if isShared(r.Path) {
			m := sharedWrite{data: string(r.Data), zxid: zxid}
			switch b := body.(type) {
			case *wire.PathReply:
				m.path = b.Path
			case *wire.PathStatReply:
				m.path = b.Path
			}
			return append(all, m)
		}
	case *wire.SetData:
		if isShared(r.Path) {
			m := sharedWrite{data: string(r.Data), set: true, zxid: zxid}
			if b, ok := body.(*wire.StatReply); ok {
				m.version, m.mzxid = b.Stat.Version, b.Stat.Mzxid
			}
			return append(all, m)
		}
	}
	return all
}

// sameReply reports whether a reply is the one that the model predicts.
func sameReply(want, got wire.Body) bool {
	if _, ok := want.(anyBody); ok {
		return got != nil
	}
	wantMulti, isMulti := want.(*wire.MultiReply)
	if !isMulti {
		return reflect.DeepEqual(want, withoutTimestamps(got))
	}
	gotMulti, ok := got.(*wire.MultiReply)
	if !ok || len(gotMulti.Results) != len(wantMulti.Results) {
		return false
	}
	for i, w := range wantMulti.Results {
		g := gotMulti.Results[i]
		if g.Op != w.Op || g.Err != w.Err || !sameReply(w.Body, g.Body) {
			return false
		}
	}
	return true
}

// withoutTimestamps returns a body with sorted names and without timestamps, which the model cannot predict.
func withoutTimestamps(body wire.Body) wire.Body {
	switch b := body.(type) {
	case *wire.PathStatReply:
		return &wire.PathStatReply{Path: b.Path, Stat: withoutTimes(b.Stat)}
	case *wire.StatReply:
		return &wire.StatReply{Stat: withoutTimes(b.Stat)}
	case *wire.DataReply:
		return &wire.DataReply{Data: b.Data, Stat: withoutTimes(b.Stat)}
	case *wire.NamesStatReply:
		var names []string
		names = append(names, b.Names...)
		slices.Sort(names)
		return &wire.NamesStatReply{Names: names, Stat: withoutTimes(b.Stat)}
	}
	return body
}

func withoutTimes(s wire.Stat) wire.Stat {
	s.Ctime, s.Mtime = 0, 0
	return s
}

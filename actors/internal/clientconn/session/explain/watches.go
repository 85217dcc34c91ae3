package explain

import (
	"fmt"

	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

// watchOf returns the kind of watch that an operation asks for, or "", and whether it is set with this result.
func watchOf(q wire.Request, code wire.ErrorCode) (kind string, isSet bool) {
	wanted := false
	switch q := q.(type) {
	case *wire.Exists:
		if q.Watch && code == wire.NoNode {
			return "exists", true
		}
		kind, wanted = "data", q.Watch
	case *wire.GetData:
		kind, wanted = "data", q.Watch
	case *wire.GetChildren:
		kind, wanted = "children", q.Watch
	case *wire.ListChildren:
		kind, wanted = "children", q.Watch
	case *wire.AddWatch:
		kind, wanted = "persistent", true
		if q.Mode == wire.WatchPersistentRecursive {
			kind = "recursive"
		}
	}
	if !wanted {
		return "", false
	}
	return kind, code == wire.OK
}

// describeWatches says which watches a request has set, and also that a failed one has set none.
func (x *Exchange) describeWatches(l *requesttrace.Line, code wire.ErrorCode) {
	count := 0
	switch q := x.Request.(type) {
	case *wire.SetWatches:
		for _, paths := range watchLists(q) {
			count += len(paths)
		}
		if code == wire.OK && count > 0 {
			l.Watch = "restored"
			addDetail(l, fmt.Sprintf("watches restored: %d", count))
		}
	case *wire.MultiRead:
		reply, ok := x.Reply.Body.(*wire.MultiReadReply)
		if !ok || !reply.ForKeeper { // ZooKeeper's multiRead sets no watches
			return
		}
		for i, result := range reply.Results[:min(len(reply.Results), len(q.Ops))] {
			if kind, isSet := watchOf(q.Ops[i], result.Err); isSet {
				l.Watch = kind
				count++
			}
		}
		if count > 0 {
			addDetail(l, fmt.Sprintf("watches set: %d", count))
		}
	default:
		if kind, isSet := watchOf(q, code); isSet {
			l.Watch = kind
			addDetail(l, "watch set ("+kind+")")
		} else if kind != "" {
			addDetail(l, "no watch is set")
		}
	}
}

var eventNames = map[wire.EventType]string{wire.EventNodeCreated: "NodeCreated", wire.EventNodeDeleted: "NodeDeleted",
	wire.EventNodeDataChanged: "NodeDataChanged", wire.EventNodeChildrenChanged: "NodeChildrenChanged"}

// Fired describes a watch event that the client is sent.
func Fired(t wire.EventType, path string) requesttrace.Line {
	return requesttrace.Line{Op: requesttrace.OpWatchFired, Path: requesttrace.Shorten(path), Result: requesttrace.ResultName(wire.OK),
		Event: eventNames[t], Detail: eventNames[t]}
}

// Withheld describes a watch event that the client may not see.
func Withheld(e *responder.WithheldEvent) requesttrace.Line {
	l := Fired(e.Type, e.Path)
	l.Result = requesttrace.ResultName(wire.NoAuth)
	l.Detail += " is not sent"
	cause := e.Cause
	cause.ACLPath = e.Path
	cause.Missing = wire.PermRead
	explainNoAuth(&l, cause, e.Auth)
	return l
}

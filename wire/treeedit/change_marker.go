package treeedit

import (
	"context"
	"strconv"
	"strings"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// ChangeMarker records in a Troupe server's log that a session's requests are one change, such as a deployment that does not fit
// into one request. 'troupe log' then offers to undo them together. A marker is a multi that checks that a znode with
// a special name does not exist, so it changes nothing, and every release can log and replay it.
type ChangeMarker struct {
	IsEnd bool
	// Continues, unless 0, is the expired session in which the change has begun.
	Continues wire.SessionID
}

const (
	changeBeginName = ".troupe-change-begin-"
	changeEndName   = ".troupe-change-end"
)

// Request returns the marker's request. The caller's grants must cover the path.
func (m ChangeMarker) Request(path string) *wire.Multi {
	name := changeBeginName + strconv.FormatInt(int64(m.Continues), 10)
	if m.IsEnd {
		name = changeEndName
	}
	return &wire.Multi{Ops: []wire.Request{&wire.CheckNotExists{Path: strings.TrimSuffix(path, "/") + "/" + name, Version: -1}}}
}

// ParseChangeMarker returns the marker that a logged request is, if any.
func ParseChangeMarker(request wire.Request) (m ChangeMarker, isMarker bool) {
	multi, isMulti := request.(*wire.Multi)
	if !isMulti || len(multi.Ops) != 1 {
		return m, false
	}
	check, isCheck := multi.Ops[0].(*wire.CheckNotExists)
	if !isCheck {
		return m, false
	}
	_, name := wire.SplitPath(check.Path)
	if name == changeEndName {
		return ChangeMarker{IsEnd: true}, true
	}
	number, isBegin := strings.CutPrefix(name, changeBeginName)
	session, err := strconv.ParseInt(number, 10, 64)
	return ChangeMarker{Continues: wire.SessionID(session)}, isBegin && err == nil
}

// MarkChange sends the marker that begins a change, and returns a function that sends the one that ends it. It ignores errors:
// the change's own requests meet a lost connection too, and work without markers.
func MarkChange(ctx context.Context, conn *client.Conn, path string) (end func()) {
	_, _ = conn.Do(ctx, ChangeMarker{}.Request(path))
	return func() {
		// An interrupted change ends too, or else the shell's later commands would be part of it.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
		defer cancel()
		_, _ = conn.Do(ctx, ChangeMarker{IsEnd: true}.Request(path))
	}
}

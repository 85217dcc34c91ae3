package subtree

import (
	"context"

	"troupe/wire"
	"troupe/wire/treeedit"
)

// changeMarks is what an applier has told the server's log.
type changeMarks struct {
	session wire.SessionID // in which the change has begun or was last continued; 0 before the first write
	path    string
}

// beginChange sends a marker before each session's first write, unless the plan is one request or the server is not Troupe.
func (a *applier) beginChange(ctx context.Context, path string) error {
	session := a.conn.conn.SessionID()
	if a.IsAtomic() || !a.PreservesVersions || a.marks.session == session {
		return nil
	}
	if _, err := a.conn.conn.Do(ctx, treeedit.ChangeMarker{Continues: a.marks.session}.Request(path)); needsResend(err) {
		return err
	}
	a.marks = changeMarks{session: session, path: path} // any other error will be that of the write too
	return nil
}

// endChange sends the marker by which a log that lacks the first one can tell that it has only a part of the change.
func (a *applier) endChange(ctx context.Context) {
	if a.marks.session != 0 {
		_, _ = a.conn.conn.Do(ctx, treeedit.ChangeMarker{IsEnd: true}.Request(a.marks.path)) // the writes stand without it
	}
}

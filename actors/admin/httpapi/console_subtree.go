package httpapi

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"troupe/actors/admin/access"
	"troupe/actors/admin/adminapi"
	"troupe/actors/admin/httpapi/console"
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/actors/internal/admin/httpapi/overload"
	"troupe/actors/telemetry/event"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/schema"
	"troupe/wire/treeedit"
)

const (
	subtreeEditPath = console.Path + "/subtree"
	subtreeStopPath = console.Path + "/subtree_stop"

	// maxSubtreeEdits limits the running edits and previews, each of which may hold maxSubtreePlanBytes.
	maxSubtreeEdits, maxSubtreePlanBytes = 2, 64 << 20
	// After maxSubtreeEditTime an edit stops between two batches. lastBatchTime later, it stops waiting for replies.
	maxSubtreeEditTime, lastBatchTime = time.Hour, 2 * time.Minute
	// maxSubtreeRequestBytes limits a request, and with it the ACL that is sent for every znode.
	maxSubtreeRequestBytes = 64 << 10
	progressInterval       = 100 * time.Millisecond
)

var (
	errSubtreeStopped = errors.New("stopped")
	errSubtreeTime    = errors.New("the time limit is reached")
)

// subtreeEdit is a change to a subtree that a console user requests.
type subtreeEdit struct {
	ID      string // see editOutcomes
	Do      string // delete or acl
	Path    string
	ACL     []adminapi.ACLEntry
	Preview bool // only count
	// Czxid and Aversion are those of the root that the user has seen. A deletion ignores Aversion.
	Czxid    adminapi.Zxid
	Aversion int32
	// With the scope "unchanged", the edit needs the Fingerprint of its preview, and ends as "changed" if the subtree differs.
	Scope       treeedit.Scope
	Fingerprint string

	acl []wire.ACL // nil for a deletion
}

// subtreeEvent is a line of the response to a subtreeEdit.
type subtreeEvent struct {
	Run    string           `json:"run,omitempty"`   // only in the first line; it lets its holder stop the edit
	Phase  string           `json:"phase,omitempty"` // counting or changing
	Totals *treeedit.Totals `json:"totals,omitempty"`
	End    string           `json:"end,omitempty"` // only in the last line; see subtreeEnd
	Error  string           `json:"error,omitempty"`
	Reason string           `json:"reason,omitempty"` // of the error, as in writeConsoleError

	// Only the last line of a complete preview has these.
	Fingerprint string      `json:"fingerprint,omitempty"`
	ACLs        *aclChanges `json:"acls,omitempty"`
}

// subtreeRuns has the running edits. A stop is a request of its own, because a browser that closed the edit's request would
// not learn what was done.
type subtreeRuns struct {
	slots chan struct{}
	stops sync.Map // context.CancelCauseFunc by run
}

func newSubtreeRuns() *subtreeRuns { return &subtreeRuns{slots: make(chan struct{}, maxSubtreeEdits)} }

// serveSubtreeEdit streams the progress of an edit. The edit is a client with the caller's address and identities, so that
// ACLs, fair queuing, rate limits and the audit log apply to it.
func (s *consoleService) serveSubtreeEdit(w http.ResponseWriter, r *http.Request, c access.Caller) {
	e, reason, err := readSubtreeEdit(io.LimitReader(r.Body, maxSubtreeRequestBytes))
	if err != nil {
		writeConsoleError(w, http.StatusBadRequest, reason, err.Error())
		return
	}
	if e.acl != nil {
		var code wire.ErrorCode
		if e.acl, code = znode.ResolveACL(e.acl, c.IDs, s.aclSchemeFlags()); code != wire.OK {
			writeConsoleError(w, http.StatusBadRequest, strconv.Itoa(int(wire.InvalidACL)), "the ACL is not valid")
			return
		}
	}
	if _, isNew := s.outcomes.register(e.ID); !isNew && !e.Preview {
		writeConsoleError(w, http.StatusConflict, "outcome", errEarlierAttempt.Error())
		return
	}
	select {
	case s.subtreeRuns.slots <- struct{}{}:
		defer func() { <-s.subtreeRuns.slots }()
		s.httpServer.RunProtectedFromEviction(r, func() { s.streamSubtreeEdit(&commandRequest{Request: r, out: w, caller: c}, e) })
	case <-time.After(searchSlotWait):
		writeConsoleError(w, http.StatusTooManyRequests, "subtrees", "too many changes of subtrees are running")
	}
}

func readSubtreeEdit(body io.Reader) (e subtreeEdit, reason string, _ error) {
	text, err := io.ReadAll(body) // net/http notices a closed connection only after the end of the body
	if err == nil {
		err = json.Unmarshal(text, &e)
	}
	switch {
	case err != nil:
		return e, "request", err
	case !wire.ValidPath(e.Path):
		return e, "path", errInvalidPath
	case isSystemPath(e.Path), e.Do == "delete" && e.Path == "/":
		return e, "reserved", errors.New("the path is reserved for the server")
	case !slices.Contains([]treeedit.Scope{treeedit.Surveyed, treeedit.Unchanged, treeedit.Everything}, e.Scope):
		return e, "request", errors.New(`the field "scope" must be unchanged or everything`)
	case !e.Preview && (e.Scope == treeedit.Unchanged) != (e.Fingerprint != ""):
		return e, "request", errors.New(`the scope unchanged needs the field "fingerprint" of a preview, and no other scope takes one`)
	case e.Do == "delete":
		return e, "", nil
	case e.Do != "acl":
		return e, "request", errors.New(`the field "do" must be delete or acl`)
	case len(e.ACL) == 0:
		return e, "request", errors.New("an ACL needs at least one entry")
	}
	e.acl, err = readACL(e.ACL)
	return e, "acl", err
}

// stopSubtreeEdit makes an edit end after its current batch.
func (s *consoleService) stopSubtreeEdit(w http.ResponseWriter, r *http.Request) {
	var request struct{ Run string }
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
		writeConsoleError(w, http.StatusBadRequest, "request", err.Error())
		return
	}
	stop, running := s.subtreeRuns.stops.Load(request.Run)
	if running {
		stop.(context.CancelCauseFunc)(errSubtreeStopped)
	}
	replyJSON(w, http.StatusOK, orderedObject{{"running", running}})
}

func (s *consoleService) streamSubtreeEdit(q *commandRequest, e subtreeEdit) {
	ctx, stop := context.WithCancelCause(q.Context())
	defer stop(nil)
	defer time.AfterFunc(maxSubtreeEditTime, func() { stop(errSubtreeTime) }).Stop()
	run := rand.Text()
	s.subtreeRuns.stops.Store(run, stop)
	defer s.subtreeRuns.stops.Delete(run)

	setStreamHeaders(q.out.Header())
	stream := &subtreeStream{out: q.out, phase: "counting", stopped: func() error { return context.Cause(ctx) }}
	if stream.send(subtreeEvent{Run: run}) != nil {
		return
	}
	last, err := s.editSubtree(q, e, stream)
	last.Phase = stream.phase
	last.End = subtreeEnd(err)
	if last.End == "failed" {
		last.Error = err.Error()
		if code, isCode := errors.AsType[wire.ErrorCode](err); isCode {
			last.Reason = strconv.Itoa(int(code))
		}
	}
	if last.Totals.Changed+last.Totals.Unknown > 0 {
		s.reportSubtreeEdit(q, e, last.Totals, last.End)
	}
	_ = stream.send(last) // the browser may be gone
}

// reportSubtreeEdit records an edit in the log and in the event history.
func (s *consoleService) reportSubtreeEdit(q *commandRequest, e subtreeEdit, totals *treeedit.Totals, end string) {
	s.o.Log.Info().Str("code", "console_edit").Str("do", e.Do+"_subtree").Str("path", e.Path).Str("client", callerIP(q.Request)).
		Int("found", totals.Found).Int("changed", totals.Changed).Int("unknown", totals.Unknown).Str("end", end).
		Msg("znode changed through the web console")
	count := fmt.Sprintf("znodes: %d", totals.Changed)
	if totals.Unknown > 0 {
		count += fmt.Sprintf(", and up to %d more", totals.Unknown)
	}
	if e.Do == "delete" {
		event.Event{Type: event.SubtreeDeleted, By: q.operator(), Path: e.Path, Detail: count}.Emit(s.o.Events, s.o.Log).
			Int("changed", totals.Changed).Msg("an operator has deleted znodes of a subtree in the web console")
	} else {
		event.Event{Type: event.SubtreeACLSet, By: q.operator(), Path: e.Path, Detail: count}.Emit(s.o.Events, s.o.Log).
			Int("changed", totals.Changed).Msg("an operator has applied an ACL to a subtree in the web console")
	}
}

// editSubtree returns the last line of the response, which has totals even with an error.
func (s *consoleService) editSubtree(q *commandRequest, e subtreeEdit, stream *subtreeStream) (last subtreeEvent, _ error) {
	last.Totals = &treeedit.Totals{}
	// The session outlives the request, so that the log has exact totals even if the browser is closed.
	detached := q.WithContext(context.WithoutCancel(q.Context()))
	options := callerSession{ids: q.caller.IDs, timeLimit: maxSubtreeEditTime + lastBatchTime}
	err := s.withCallerSession(detached, options, func(ctx context.Context, conn *client.Conn) error {
		edit, err := s.describeSubtreeEdit(q, e)
		if err != nil {
			return err
		}
		edit.OnProgress = stream.onProgress
		var tally *aclTally
		if e.Preview && e.acl != nil {
			tally = newACLTally(e.acl)
			edit.OnReplacedACL = tally.add
		}
		plan, err := edit.Survey(ctx, conn)
		last.Totals = &plan.Totals
		switch {
		case err != nil:
			return err
		case adminapi.Zxid(plan.RootStat.Czxid) != e.Czxid, e.acl != nil && plan.RootStat.Aversion != e.Aversion:
			return wire.BadVersion
		case e.Preview:
			last.Fingerprint = plan.Fingerprint()
			if tally != nil {
				last.ACLs = tally.changes()
			}
			return nil
		case e.Scope == treeedit.Unchanged && plan.Fingerprint() != e.Fingerprint:
			return treeedit.ErrChanged
		}
		stream.phase = "changing"
		if e.acl != nil && edit.CanCheckStat { // 'troupe log' recognizes a recursive deletion without markers
			defer treeedit.MarkChange(ctx, conn, e.Path)()
		}
		return plan.Apply(ctx)
	})
	return last, err
}

// canCheckStat reports whether a multi may have checkStat and setACL. That is not so while the server follows Apache ZooKeeper.
func canCheckStat(tree *responder.TreeStats) bool {
	return tree == nil || tree.ClusterVersion >= schema.ClusterVersionSubtreeRestore // when in doubt, fail rather than check less
}

// describeSubtreeEdit tells the walk what the caller may do. That is only a forecast: the server checks every request.
func (s *consoleService) describeSubtreeEdit(q *commandRequest, e subtreeEdit) (treeedit.Edit, error) {
	tree, err := s.tree.describe()
	if err != nil {
		return treeedit.Edit{}, err
	}
	root, err := s.inspectForPlan(q, e.Path)
	if err != nil {
		return treeedit.Edit{}, err
	}
	skipACL := tree != nil && tree.SkipACL
	permits := func(path string, acl []wire.ACL, perm wire.Perm) (bool, error) {
		if skipACL || znode.Permitted(acl, perm, q.caller.IDs) {
			return true, nil
		}
		// getACL masks the password hashes for a caller without the admin permission, so a digest entry may still be the caller's.
		hasDigest := slices.ContainsFunc(acl, func(a wire.ACL) bool { return a.ID.Scheme == "digest" && a.Perms&perm != 0 })
		if perm == wire.PermAdmin || !hasDigest {
			return false, nil
		}
		stored, err := s.inspectForPlan(q, path)
		return stored != nil && znode.Permitted(stored.ACL, perm, q.caller.IDs), err
	}
	return treeedit.Edit{
		Root:          e.Path,
		ACL:           e.acl,
		Scope:         e.Scope,
		CanCheckStat:  canCheckStat(tree),
		MayDeleteRoot: root != nil && root.Permissions&wire.PermDelete != 0,
		Permits:       permits,
		Excludes:      isSystemPath,
		MaxPlanBytes:  maxSubtreePlanBytes,
		MaxBatchBytes: min(treeedit.DefaultBatchBytes, s.o.Info.Config.JuteMaxBuffer*9/10),
	}, nil
}

// inspectForPlan returns nil for a znode that is gone or unreadable, which the walk finds out by itself.
func (s *consoleService) inspectForPlan(q *commandRequest, path string) (*responder.InspectResult, error) {
	found, err := s.inspectZnode(q, responder.Inspect{Path: path, OmitChildren: true})
	if err != nil && (errorStatus(err) == http.StatusNotFound || errorStatus(err) == http.StatusForbidden) {
		return nil, nil
	}
	return found, err
}

// subtreeEnd names the reason why an edit has ended.
func subtreeEnd(err error) string {
	switch {
	case err == nil:
		return "complete"
	case errors.Is(err, errSubtreeStopped), errors.Is(err, context.Canceled):
		return "stopped"
	case errors.Is(err, errSubtreeTime):
		return "time_limit"
	case errors.Is(err, treeedit.ErrChanged):
		return "changed"
	case errors.Is(err, treeedit.ErrTooLarge):
		return "too_large"
	}
	return "failed"
}

// subtreeStream writes the response to a subtreeEdit.
type subtreeStream struct {
	out     http.ResponseWriter
	phase   string
	stopped func() error
	sentAt  time.Time
}

func (s *subtreeStream) send(e subtreeEvent) error {
	overload.SetWriteTimeout(s.out, overload.IOTimeout)
	s.sentAt = time.Now()
	if err := json.NewEncoder(s.out).Encode(e); err != nil {
		return err
	}
	return http.NewResponseController(s.out).Flush()
}

func (s *subtreeStream) onProgress(totals treeedit.Totals) error {
	if err := s.stopped(); err != nil || time.Since(s.sentAt) < progressInterval {
		return err
	}
	totals.Listed = nil // only the last line has them
	return s.send(subtreeEvent{Phase: s.phase, Totals: &totals})
}

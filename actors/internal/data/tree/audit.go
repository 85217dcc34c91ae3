package tree

import (
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/extensions"

	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/event"
	"troupe/wire"
)

// Auditor is an actor system extension that registers a callback for the outcome of every applied record. It outlives a
// tree actor.
type Auditor struct {
	OnRecord responder.Audit
	Log      AuditLog // where OnRecord writes; nil if that is no audit log

	hadClients atomic.Bool // since the tree actor has started
}

// AuditLog is what the tree needs of the audit log besides Auditor.OnRecord.
type AuditLog interface {
	// AwaitWritten may block, and reports whether clients may see what has been applied. This is the one place where the
	// tree waits for a disk: with audit.complete, a server that cannot write its audit log is meant to count as stuck.
	AwaitWritten() bool
	// MarkReload records that the outcome of clients' writes may be missing.
	MarkReload()
}

func (a *Auditor) mayAnswer() bool { return a == nil || a.Log == nil || a.Log.AwaitWritten() }

func (a *Auditor) noteClient() {
	if a != nil {
		a.hadClients.Store(true)
	}
}

// noteNewTree marks a gap after a snapshot or a restart of the replica. The new tree may contain writes of this server's
// clients that the previous one has never applied.
func (a *Auditor) noteNewTree() {
	if a.hadClients.Swap(false) && a.Log != nil {
		a.Log.MarkReload()
	}
}

var auditorID = extensions.NextExtensionID()

// ExtensionID implements extensions.Extension.
func (*Auditor) ExtensionID() extensions.ExtensionID { return auditorID }

// onStarted installs the callback of the actor system's Auditor, if any, and finds the session with the most
// ephemerals.
func (t *Tree) onStarted(c actor.Context) {
	var tell responder.Audit
	if a, ok := c.ActorSystem().Extensions.Get(auditorID).(*Auditor); ok {
		tell = a.OnRecord
		t.auditor = a
		a.noteNewTree()
	}
	t.SetAudit(tell)
	t.OnOperatorWrite(t.emitOperatorWrite)
	t.OnQuotaChange((&quotaWarner{tree: t.o.Tree, log: t.o.Log, now: time.Now}).check)
	t.findLargest()
	t.warnOfLargeZnodes()
	counters, _ := t.o.Tree.ReportHighCounters(true)
	t.warnOfHighCounters(counters)
}

func (t *Tree) emitOperatorWrite(w responder.OperatorWrite) {
	by := event.Operator{Address: w.Address, Users: w.Users}
	switch w.Action {
	case wire.ActionRestore:
		event.Event{Type: event.SubtreeRestored, By: by, Path: w.Path}.Emit(t.o.Events, t.o.Log).Msg("an operator is restoring a subtree")
	case wire.ActionImport:
		event.Event{Type: event.SubtreeImported, By: by, Path: w.Path}.Emit(t.o.Events, t.o.Log).Msg("an operator is importing a subtree")
	default:
		event.Event{Type: event.Reconfigured, By: by, Key: "reconfig " + w.Zxid.String()}.Emit(t.o.Events, t.o.Log).
			Msg("a client's reconfiguration is applied")
	}
}

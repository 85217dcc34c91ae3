package fourletter

import (
	"fmt"

	"troupe/actors/clientconn/audit"
	"troupe/actors/state"
	"troupe/wire"
)

// ClickHouse Keeper's four-letter words, in Keeper's output format. Keeper's log index maps to the zxid, and its Raft
// term to the epoch.

func (w *Handler) apiVersion(a *response) { fmt.Fprint(a, a.tree.Features.APIVersion()) }

// featureFlags answers ftfl: which of Keeper's feature flags are enabled.
func (w *Handler) featureFlags(a *response) {
	a.tree.Features.Each(func(name string, on bool) {
		digit := 0
		if on {
			digit = 1
		}
		fmt.Fprintf(a, "%s\t%d\n", name, digit)
	})
}

// requestCheckpoint answers ClickHouse Keeper's four-letter word csnp: it requests a checkpoint, and returns the zxid that
// the checkpoint will cover. The checkpoint is complete once last_snapshot_idx in the output of lgif reaches that zxid.
func (w *Handler) requestCheckpoint(a *response) {
	s := w.ServerControl()
	if s == nil {
		a.WriteString("Failed to schedule snapshot creation task.")
		return
	}
	s.Save()
	fmt.Fprint(a, uint64(a.tree.AppliedZxid))
}

// logInfo answers lgif: the zxid range of the WAL and the last checkpoint. Commits are applied immediately, so Keeper's
// three commit indexes are equal.
func (w *Handler) logInfo(a *response) {
	first, last := wire.Zxid(0), a.tree.AppliedZxid
	if s := w.ServerControl(); s != nil {
		first, last = s.Log()
	}
	saved, _, _ := w.Metrics.Checkpoint.Last()
	for _, line := range []struct {
		name  string
		value uint64
	}{
		{"first_log_idx", uint64(first)}, {"first_log_term", uint64(first.Epoch())}, {"last_log_idx", uint64(last)}, {"last_log_term", uint64(last.Epoch())},
		{"last_committed_log_idx", uint64(a.tree.AppliedZxid)}, {"leader_committed_log_idx", uint64(a.tree.AppliedZxid)},
		{"target_committed_log_idx", uint64(a.tree.AppliedZxid)},
		{"last_snapshot_idx", uint64(saved)},
	} {
		fmt.Fprintf(a, "%s\t%d\n", line.name, line.value)
	}
}

// AuditCommand records a four-letter word in the audit log, if the word controls the server.
func (w *Handler) AuditCommand(name, ip string) {
	if RequiredRight(name).IsAudited() && w.Audit != nil {
		w.Audit(audit.AdminEvent{IP: ip, Operation: name, Failed: !w.IsWhitelisted(name) || w.Mode() == state.RoleNone})
	}
}

func (w *Handler) requestLead(a *response) {
	if s := w.ServerControl(); s != nil && w.Mode() != state.RoleNone {
		s.RequestLead()
		a.WriteString("Sent leadership request to leader.")
		return
	}
	a.WriteString("Failed to send leadership request to leader.")
}

func (w *Handler) yieldLeadership(a *response) {
	if s := w.ServerControl(); s != nil && w.Mode() != state.RoleNone {
		s.Yield()
		a.WriteString("Sent yield leadership request to leader.")
		return
	}
	a.WriteString("Failed to send yield leadership request to leader.")
}

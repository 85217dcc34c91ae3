package members

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/reason"
	"troupe/actors/state"
	"troupe/actors/sys/shellword"
	"troupe/actors/telemetry/event"
	"troupe/cluster/health"
	"troupe/cluster/node"
	"troupe/persistence/metadata"
	"troupe/wire/peermsg"
)

// This file stores the reports of lost writes, and shows them to operators. Package node finds and spreads them.

// maxDescribedLosses is how many reports a warning describes.
const maxDescribedLosses = 3

// Messages from the server.
type (
	// AcknowledgeLostWrites acknowledges all reports that this server knows; answered by LostWritesAcknowledged.
	AcknowledgeLostWrites struct{}
)

// LostWritesAcknowledged has the reports, and the copies, that were unacknowledged. If Err is set, they are acknowledged only in memory.
type LostWritesAcknowledged struct {
	Reports []peermsg.LostWrites
	Copies  []peermsg.KeptCopy
	Err     error
}

// lostWritesReports updates and stores the reports. They are kept in state.Server, which outlives the replica.
type lostWritesReports struct {
	o      Options
	actors *actorRefs
	writer *metadataWriter

	update sync.Mutex // never held during I/O
	store  sync.Mutex

	copyCheckFails atomic.Bool
	ranZooKeeper   sync.Map // by server id: the last result of RunsZooKeeper before the first election
}

// loadLostWrites reports the stored losses again.
func (l *lostWritesReports) loadLostWrites() error {
	stored, err := metadata.LostWrites(l.o.Config.DataDir, l.o.Persistence.Files)
	if err != nil {
		return err
	}
	l.checkKeptCopies()
	l.mergeLostWrites(stored)
	if !slices.Equal(stored, l.o.State.LostWrites()) { // a repair has discarded the file
		l.persistLostWrites()
	}
	return nil
}

// ReportLostWrites adds reports to those of this server. It does not block, and the replica waits for the write to disk
// before it replaces its data.
func (l *lostWritesReports) ReportLostWrites(reports []peermsg.LostWrites) {
	for _, r := range l.mergeLostWrites(reports) {
		event.Event{Type: event.WritesLost, Time: time.UnixMilli(r.FoundAt), Server: r.Server, Detail: fmt.Sprint("up to zxid ", r.Zxid),
			Key: fmt.Sprint("writes lost ", r.LossID)}.Emit(l.o.Events, l.o.Log).
			Int64("peer", int64(r.Server)).Stringer("zxid", r.Zxid).Msg(reason.WritesLost.Format(describeLoss(r, nil, "")))
	}
	l.actors.diskUsers.Go(l.persistLostWrites)
}

// mergeLostWrites updates the reports in memory, and the warning. It returns the new reports that are unacknowledged.
func (l *lostWritesReports) mergeLostWrites(reports []peermsg.LostWrites) (added []peermsg.LostWrites) {
	l.update.Lock()
	defer l.update.Unlock()
	before := l.o.State.LostWrites()
	after := node.MergeLostWrites(before, reports)
	open := node.Unacknowledged(after)
	l.o.State.SetLostWrites(after)
	l.updateWarning()
	return slices.DeleteFunc(open, func(r peermsg.LostWrites) bool {
		return slices.ContainsFunc(before, func(known peermsg.LostWrites) bool { return known.LossID == r.LossID })
	})
}

// updateWarning needs the mutex update.
func (l *lostWritesReports) updateWarning() {
	open := node.Unacknowledged(l.o.State.LostWrites())
	l.o.State.Warnings.Set(state.LostWritesKey, lostWritesWarning(open, l.o.State.KeptCopies(), l.o.Config.File))
}

func (l *lostWritesReports) storeLostWrites() error {
	l.store.Lock()
	defer l.store.Unlock()
	return metadata.SetLostWrites(l.o.Config.DataDir, l.o.Persistence.Files, l.o.State.LostWrites())
}

func (l *lostWritesReports) persistLostWrites() {
	l.writer.persist("lost_writes_not_stored", l.storeLostWrites)
}

func (a *membersActor) onAcknowledgeLostWrites(c actor.Context) {
	open := node.Unacknowledged(a.o.State.LostWrites())
	sender := c.Sender()
	a.mergeLostWrites(node.Acknowledge(open))
	copies := health.CopiesToWarnOf(a.o.State.KeptCopies())
	for i := range copies {
		copies[i].Acknowledged = true
	}
	a.mergeKeptCopies(copies)
	a.write(func() {
		err := a.storeLostWrites()
		if len(copies) > 0 {
			err = errors.Join(err, a.syncKeptCopies())
		}
		a.root.Send(sender, &LostWritesAcknowledged{Reports: open, Copies: copies, Err: err})
	})
}

// lostWritesWarning returns the warning about unacknowledged reports, or the zero Reason if there are none.
func lostWritesWarning(open []peermsg.LostWrites, copies []peermsg.KeptCopy, configFile string) health.Reason {
	if len(open) == 0 {
		return health.Reason{}
	}
	var losses []string
	for _, r := range open[:min(len(open), maxDescribedLosses)] {
		losses = append(losses, describeLoss(r, copies, configFile))
	}
	if more := len(open) - len(losses); more > 0 {
		losses = append(losses, fmt.Sprintf("and %d more", more))
	}
	return reason.WritesLost.New(strings.Join(losses, "; "))
}

// describeLoss describes a report. Once its server has made the copy, that says where the loss begins, and how to list and
// redo it.
func describeLoss(r peermsg.LostWrites, copies []peermsg.KeptCopy, configFile string) string {
	var from, command string
	i := slices.IndexFunc(copies, func(c peermsg.KeptCopy) bool {
		return c.Cause == peermsg.CopyDiverged && c.Server == r.Server && c.Zxid == r.Zxid
	})
	if i >= 0 {
		var fromFlag, restore string
		dir := shellword.Quote(copies[i].Directory)
		if first := copies[i].FirstLostZxid; first != 0 {
			from = fmt.Sprintf(" from zxid %v", first)
			fromFlag = fmt.Sprintf(" --from-zxid %v", first)
			if configFile != "" {
				configFile = " " + shellword.Quote(configFile)
			}
			lastCommon := max(first-1, 1) // 0 would mean no limit, and undo later writes
			restore = fmt.Sprintf(", and bring them back with `troupe restore%s --from %s --zxid %v --path / --overwrite --diverged-at %v --apply`",
				configFile, dir, r.Zxid, lastCommon)
		}
		if !copies[i].Deleted {
			command = fmt.Sprintf("; list them on its machine with `troupe log / --below --values --data %s%s --to-zxid %v`%s", dir, fromFlag, r.Zxid, restore)
		}
	}
	return fmt.Sprintf("server %d had writes%s up to zxid %v, found at %s%s", r.Server, from, r.Zxid, time.UnixMilli(r.FoundAt).UTC().Format(time.RFC3339), command)
}

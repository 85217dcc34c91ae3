package members

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/cluster/health"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// This file keeps the reports of this server's copies of replaced data in step with its dataDir: see health.MergeKeptCopies.

// copyCheckInterval is how soon a deleted copy is noticed, and an acknowledgement at another member is stored.
const copyCheckInterval = 2 * time.Second

// maxReportedPathBytes keeps the reports within peermsg.MaxNodeInfoBytes. Of a longer path, they have only the last name.
const maxReportedPathBytes = 512

// mergeKeptCopies updates the reports in memory, and the warning of lost writes, which refers to them.
func (l *lostWritesReports) mergeKeptCopies(reports []peermsg.KeptCopy) {
	if len(reports) == 0 {
		return
	}
	l.update.Lock()
	defer l.update.Unlock()
	merged := health.MergeKeptCopies(l.o.State.KeptCopies(), reports)
	health.MarkUncommittedTails(merged, func(id wire.ServerID) bool {
		ran, _ := l.ranZooKeeper.Load(id)
		return ran == true
	})
	l.o.State.SetKeptCopies(merged)
	l.updateWarning()
}

// ownCopies returns the reports of the copies that this server is believed to have.
func (l *lostWritesReports) ownCopies() []peermsg.KeptCopy {
	return slices.DeleteFunc(slices.Clone(l.o.State.KeptCopies()), func(c peermsg.KeptCopy) bool { return c.Server != l.o.Config.MyID || c.Deleted })
}

// syncKeptCopies reports the copies in dataDir and those that are gone, and stores acknowledgements in the copies.
func (l *lostWritesReports) syncKeptCopies() error {
	l.store.Lock()
	defer l.store.Unlock()
	known := l.ownCopies()
	notes, err := persistence.KeptCopies(l.o.Config.DataDir, l.o.Persistence.Files)
	isComplete := err == nil
	var found []peermsg.KeptCopy
	for _, note := range notes {
		report := note.KeptCopy
		report.Server = l.o.Config.MyID
		if len(report.Directory) > maxReportedPathBytes {
			report.Directory = filepath.Base(report.Directory)
		}
		found = append(found, report)
		i := slices.IndexFunc(known, func(c peermsg.KeptCopy) bool { return c.Directory == report.Directory })
		if i < 0 {
			continue
		}
		if known[i].Acknowledged && !note.Acknowledged || known[i].IsUncommittedTail && !note.IsUncommittedTail {
			note.Acknowledged = note.Acknowledged || known[i].Acknowledged
			note.IsUncommittedTail = note.IsUncommittedTail || known[i].IsUncommittedTail
			err = errors.Join(err, metadata.WriteCopyNote(note.Directory, note))
		}
		known = slices.Delete(known, i, i+1)
	}
	for _, gone := range known {
		gone.Deleted = isComplete
		found = append(found, gone)
	}
	l.mergeKeptCopies(found)
	return err
}

// checkKeptCopies logs only the first of a series of failures. A server can do without the reports.
func (l *lostWritesReports) checkKeptCopies() {
	err := l.syncKeptCopies()
	fails := err != nil && !errors.Is(err, fs.ErrNotExist) // a missing data directory has a warning of its own
	if hadFailed := l.copyCheckFails.Swap(fails); fails && !hadFailed {
		l.o.Log.Warn().Str("code", "kept_copies_unchecked").Err(err).
			Msg("cannot read or update the directories troupe.before-* in dataDir, so the health's warnings about them may be out of date")
	}
}

// onCheckCopies sets the next timer only once the disk has answered, so that checks do not pile up.
func (a *membersActor) onCheckCopies(c actor.Context) {
	if len(a.ownCopies()) == 0 && !a.copyCheckFails.Load() && a.o.State.MetadataError() == nil {
		sendAfter(c, copyCheckInterval, &checkCopies{})
		return
	}
	a.write(func() {
		if a.o.State.DiskFault() != peermsg.DiskLost { // a write would create the lost directory again, on any disk
			a.repeatFailedWrites()
		}
		a.checkKeptCopies()
		time.AfterFunc(copyCheckInterval, func() { a.send(&checkCopies{}) })
	})
}

package backup

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"troupe/actors/config"
	"troupe/persistence/durable"
)

// Options are the options of TakeBackup.
type Options struct {
	Auth        string // scheme:credential; "" to authenticate by IP address alone
	Destination string // the directory that holds the backup
	// Store, if not nil, is used instead of Destination.
	Store *Store
	// Continuous means that the next backup follows soon: unresponsive servers time out sooner, small logs are merged,
	// and a long log triggers a new snapshot.
	Continuous    bool
	ForceSnapshot bool          // copy a snapshot even if the log since the last backup would do
	Retention     time.Duration // retention period; 0 keeps everything
	// OtherServers are the configurations of other servers of the ensemble.
	OtherServers []*config.Config
	// KerberosHeader returns the Kerberos Authorization header for the admin server at the given host:port, or "" if
	// Kerberos is not configured.
	KerberosHeader func(of *config.Config, server string) (string, error)
	// TLS returns the TLS settings that present the user's certificate to the server at the given host, or nil if the
	// user has no certificate.
	TLS func(of *config.Config, host string) (*tls.Config, error)
	// SyncWithLeader syncs a server with its leader. It returns the data of /zookeeper/config if a reconfig has changed it,
	// and a function that TakeBackup calls when it is done with the server.
	SyncWithLeader func(context.Context, *config.Config) (list string, end func(), err error)
}

// Result is the result of TakeBackup.
type Result struct {
	Zxid              Zxid // zxid of the last transaction in the backup
	Bytes             int64
	AddedTransactions int    // transactions that were added
	CopiedSnapshot    bool   // a snapshot was copied
	LogGapReason      string // why the log could not be continued; "" if it could
	PrunedFiles       int    // files that were removed because of Options.Retention
	MergedLogs        int    // logs that were merged into one
	CleanupErr        error  // why files could not be merged or removed; the backup itself is complete

	Source, FailedSources string        // the server that was used, and the errors of those tried before it; "" if the first one succeeded
	SyncErr               error         // why the source server could not be synced with its leader, and so may lack the latest writes
	LocalClockAhead       time.Duration // how far this machine's clock is ahead of the server's, if that is implausibly far
}

// run holds the state of one call of TakeBackup.
type run struct {
	Options
	servers []*source
	*source         // the server from which data are being copied
	dir     storage // where the backup's files are written
	m       *Manifest
	// snapshotTxn identifies the last transaction of the snapshot that this run has copied; nil if there is none.
	snapshotTxn *TxnID
	done        Result

	uploads    []string // the files that this run has written
	publishing bool     // publishing has begun, so the uploads must not be removed
}

// TakeBackup backs up the ensemble of cfg. The first backup to a location copies a snapshot, and later ones add the
// transactions since. A failure leaves the existing backup as it was.
func TakeBackup(ctx context.Context, cfg *config.Config, o Options) (_ *Result, err error) {
	if o.Store == nil {
		o.Store = &Store{storage: directory(o.Destination)}
	}
	o.Destination = o.Store.String()
	t := &run{Options: o, dir: o.Store, m: new(Manifest)}
	if t.servers, err = newSources(cfg, &o); err != nil {
		return nil, err
	}
	defer t.close()
	defer o.Store.Progress.Stop()
	if b, ok := o.Store.storage.(*bucket); ok {
		err = t.update(ctx, b)
	} else {
		err = t.toDirectory(ctx)
	}
	if err != nil {
		return nil, err
	}
	return &t.done, nil
}

func (t *run) close() {
	for _, s := range t.servers {
		s.close()
	}
}

func (t *run) toDirectory(ctx context.Context) (err error) {
	if t.Destination, err = filepath.Abs(t.Destination); err != nil {
		return err
	}
	t.dir = &Store{directory(t.Destination), meter(t.dir)}
	if IsBackupDir(t.Destination) {
		return t.add(ctx)
	}
	if err := checkFree(t.Destination); err != nil {
		return err
	}
	return t.begin(ctx)
}

// inProgressFile marks a directory in which a first backup is being written.
const inProgressFile = "backup" + unfinished

// checkFree returns an error unless a directory is missing, is empty, or holds only an interrupted first backup.
func checkFree(dir string) error {
	there, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	ours := slices.ContainsFunc(there, func(e fs.DirEntry) bool { return e.Name() == inProgressFile })
	for _, e := range there {
		if !ours && e.Name() != "lost+found" {
			return fmt.Errorf("refusing to write to %s: it contains files that are not a backup; use a new directory", dir)
		}
	}
	return nil
}

// begin takes the first backup to a directory. A new directory is renamed into place when it is complete. An existing
// one is written directly, because it may be a mount point.
func (t *run) begin(ctx context.Context) (err error) {
	dir := t.Destination
	if _, err := os.Stat(t.Destination); err != nil {
		parent, name := filepath.Split(t.Destination)
		if err := durable.MkdirAll(parent, 0o755); err != nil {
			return err
		}
		dir = filepath.Join(parent, unfinishedName(name))
	}
	t.dir = &Store{directory(dir), meter(t.dir)}
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	release, err := lockDir(dir)
	if err != nil {
		return err
	}
	defer release()
	if IsBackupDir(t.Destination) { // another backup has finished since TakeBackup checked
		err := fmt.Errorf("another backup to %s finished while this one was starting: try again", t.Destination)
		if dir != t.Destination {
			err = errors.Join(err, t.abandon(dir))
		}
		return err
	}
	mark := filepath.Join(dir, inProgressFile)
	if err = errors.Join(os.WriteFile(mark, nil, 0o600), t.m.clear(t.dir)); err == nil {
		err = t.tryEachServer(ctx, t.copySnapshot)
	}
	if err == nil {
		err = errors.Join(t.m.clear(t.dir), t.m.store(t.dir)) // a server that failed may have left a partial file
	}
	if err == nil {
		err = os.Remove(mark)
	}
	if err == nil && dir != t.Destination {
		err = os.Rename(dir, t.Destination)
	}
	if err != nil {
		return errors.Join(err, t.abandon(dir))
	}
	return errors.Join(durable.SyncDir(t.Destination), durable.SyncDir(filepath.Dir(t.Destination)))
}

// abandon removes what a first backup has written to dir.
func (t *run) abandon(dir string) error {
	if dir != t.Destination {
		return os.RemoveAll(dir)
	}
	var err error
	for _, name := range []string{manifestFile, snapshotDir, logDir, inProgressFile} {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, name)))
	}
	return err
}

// unfinishedName returns the temporary name of a new backup directory, within the file system's length limit.
func unfinishedName(name string) string {
	const limit = 200
	if len(name) > limit {
		name = name[:limit]
	}
	return "." + name + unfinished
}

// add appends to the existing backup in a directory.
func (t *run) add(ctx context.Context) error {
	release, err := lockDir(t.Destination)
	if err != nil {
		return err
	}
	defer release()
	if t.m, err = read(t.dir); err != nil {
		return err
	}
	if err := errors.Join(t.m.clear(t.dir), os.RemoveAll(filepath.Join(t.Destination, inProgressFile))); err != nil {
		return err
	}
	if err := t.advance(ctx); err != nil {
		if m, bad := read(t.dir); bad == nil {
			return errors.Join(fmt.Errorf("%w; the existing backup is unchanged, and ends at zxid %v", err, m.Zxid), m.clear(t.dir))
		}
		return err
	}
	t.compactAndClean()
	return nil
}

// advance adds the transactions since the last backup or, if no server has them any more, a new snapshot. Then it
// publishes the manifest.
func (t *run) advance(ctx context.Context) (err error) {
	known, began := t.m.last(), time.Now()
	if t.ForceSnapshot = t.ForceSnapshot || t.snapshotDue(began); t.ForceSnapshot {
		err = t.tryEachServer(ctx, t.copySnapshot) // copy the snapshot before the log, so that the log includes the snapshot's zxid
	}
	if err == nil {
		err = t.extend(ctx, known, began)
	}
	if _, gone := errors.AsType[*logGapError](err); gone {
		why := err.Error()
		if err = nil; !t.done.CopiedSnapshot {
			err = t.tryEachServer(ctx, t.copySnapshot)
		}
		if t.done.CopiedSnapshot && err == nil {
			t.done.LogGapReason, t.m.LastTxn = why, t.snapshotTxn
			err = t.sameEnsemble()
		}
	}
	if err != nil {
		return err
	}
	t.done.LocalClockAhead = t.clockAhead
	t.prune(t.toServerTime(began))
	return t.publish()
}

func (t *run) publish() error {
	t.publishing = true
	err := t.m.store(t.dir)
	t.done.Zxid = t.m.Zxid
	return err
}

// compactAndClean merges logs and removes garbage after a manifest was published. One-off backups to a directory are
// not merged, so that earlier releases can read them.
func (t *run) compactAndClean() {
	var err error
	if t.Continuous || !t.dir.exclusive() {
		t.done.MergedLogs, err = t.m.compact(t.dir)
	}
	if err == nil { // after a failed merge, the manifest in memory may differ from the published one
		err = t.m.clear(t.dir)
	}
	if !errors.Is(err, errConflict) { // after a conflict, the other writer cleans up
		t.done.CleanupErr = err
	}
}

// minReplayBytes is the minimum size of the logs since the last snapshot at which a continuous backup copies a new
// snapshot.
const minReplayBytes = 512 << 20

// snapshotDue reports whether the backup needs a new snapshot, either so that retention can remove old files or to keep
// restores fast.
func (t *run) snapshotDue(now time.Time) bool {
	newest := len(t.m.Snapshots) - 1
	if s := &t.m.Snapshots[newest]; t.Continuous {
		if logged := t.m.bytes(s.Zxid, t.m.Zxid) - s.Bytes; logged == 0 || logged > max(minReplayBytes, 2*s.Bytes) {
			return logged > 0
		}
	}
	return t.Retention > 0 && t.m.ages(now, t.Retention)[newest] >= t.Retention/2
}

// prune removes files from the manifest that are only needed for states older than Options.Retention.
func (t *run) prune(now time.Time) {
	if t.Retention <= 0 {
		return
	}
	m, first := t.m, 0
	for i, age := range m.ages(now, t.Retention) {
		if age >= t.Retention {
			first = i
		}
	}
	before := len(m.Snapshots) + len(m.Logs)
	m.Snapshots = m.Snapshots[first:]
	m.Logs = slices.DeleteFunc(m.Logs, func(l LogFile) bool { return l.LastZxid <= m.Snapshots[0].Zxid })
	t.done.PrunedFiles = before - len(m.Snapshots) - len(m.Logs)
}

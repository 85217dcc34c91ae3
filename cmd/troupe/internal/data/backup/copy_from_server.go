package backup

import (
	"bufio"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/schema"
)

// logGapError means that a server's WAL does not continue the backup.
type logGapError struct {
	why      string
	diverged bool // the WAL reaches back far enough, and has other transactions
}

func (e *logGapError) Error() string { return e.why }

// copySnapshot copies a snapshot to t.snapshot. It uploads nothing if the backup has an intact one at the same zxid.
func (t *run) copySnapshot(ctx context.Context) error {
	if t.barrier.Unconfirmed != "" && (t.manifest.State == stateActive || t.timelineNumber > 1 || t.barrier.TimeMillis == 0) {
		return t.barrier.errUnconfirmed()
	}
	voters, err := t.voters(ctx)
	if err != nil {
		return err
	}
	progressOf(t.dir).Start("Waiting for the server's snapshot", 0, "")
	r, err := t.getWhenFree(ctx, "snapshot")
	if err != nil {
		return err
	}
	defer r.Body.Close()
	s := &copiedSnapshot{Digest: digestHeader(r), voters: voters, clusterID: t.firstBarrier.ClusterID}
	if err := s.Zxid.UnmarshalText([]byte(r.Header.Get("last_zxid"))); err != nil {
		return fmt.Errorf("the response from %s/snapshot has no valid last_zxid header: %w", t.endpoint, err)
	}
	if n := len(t.manifest.Snapshots); n > 0 {
		if s.Zxid < t.manifest.lastZxid() {
			return t.errBehind(s.Zxid)
		}
		s.exists = t.manifest.Snapshots[n-1].Zxid == s.Zxid && t.manifest.Snapshots[n-1].intact(t.dir)
	}
	s.lastTxn, err = t.fetchTxnID(ctx, s.Zxid) // before the download, during which the server may purge that transaction
	if err != nil && s.Zxid > Zxid(t.barrier.Zxid) {
		return err // dated by the barrier, the snapshot would give a restore to that time later writes
	}
	if s.lastTxn != nil {
		s.LastTxnMillis = s.lastTxn.Time
	}
	s.Time = t.barrier.coveredUntil(s.lastTxn)
	progressOf(t.dir).Start("Copying the snapshot", r.ContentLength, progress.UnitBytes)
	if s.exists {
		_, err = io.Copy(io.Discard, r.Body)
	} else {
		s.FileEntry, err = putFile(t.dir, snapshotName(s.Zxid)+t.reservationSuffix, r.Body)
	}
	if err != nil {
		return incompleteError("the data", err)
	}
	t.snapshot = s
	return nil
}

// intact reports whether a snapshot's file is undamaged.
func (s *SnapshotFile) intact(dir storage) bool {
	return s.read(dir, func(io.Reader) error { return nil }) == nil
}

// digestHeader returns the data digest that a server reports with a snapshot or a log; "" if there is none.
func digestHeader(r *http.Response) string {
	return strings.TrimPrefix(r.Header.Get(adminapi.DigestHeader), "0")
}

func (t *run) errBehind(at Zxid) error {
	return fmt.Errorf("the server is at zxid %v, but the backup in %s is already at %v: the server is behind the backup, or belongs to another ensemble. "+
		"If you rolled the server's data back manually, back up to a new location", at, t.dir, t.manifest.lastZxid())
}

// fetchTxnID returns the TxnID of the transaction with a zxid, or nil if the server no longer has it or cannot serve
// its WAL: such a server's snapshot is needed all the more. It returns an error only if another attempt may succeed.
func (t *run) fetchTxnID(ctx context.Context, at Zxid) (*TxnID, error) {
	body, err := t.transactions(ctx, at, at)
	_, isUnavailable := errors.AsType[*unavailableError](err)
	_, isBusy := errors.AsType[*busyError](err)
	if isUnavailable || isBusy {
		return nil, err
	}
	if err != nil {
		return nil, nil
	}
	defer body.Close()
	in := &checksumReader{source: body, hash: sha256.New()}
	r, _, err := readRecord(in, 0)
	if in.failed != nil {
		return nil, incompleteError("the log", in.failed)
	}
	if err != nil || Zxid(r.Zxid) != at || r.Time == 0 {
		return nil, nil
	}
	return &TxnID{at, r.Time}, nil
}

// logResponse is a server's response with a part of its WAL.
type logResponse struct {
	io.ReadCloser
	lastZxid Zxid   // zxid of the last transaction in the response
	digest   string // data digest after that transaction
}

// transactions requests the log from one zxid to another, or to its end if to is 0.
func (t *run) transactions(ctx context.Context, from, to Zxid) (*logResponse, error) {
	command := "transactions?from=" + from.String()
	if to > 0 {
		command += "&to=" + to.String()
	}
	r, err := t.getWhenFree(ctx, command)
	if err != nil {
		return nil, err
	}
	if strings.HasPrefix(r.Header.Get("Content-Type"), "application/json") {
		return nil, errors.Join(&logGapError{why: "the server's release is too old to send its transaction log"}, r.Body.Close())
	}
	l := &logResponse{ReadCloser: r.Body, digest: digestHeader(r)}
	if err := l.lastZxid.UnmarshalText([]byte(r.Header.Get("last_zxid"))); err != nil {
		return nil, errors.Join(fmt.Errorf("the response from %s/transactions has no valid last_zxid header: %w", t.endpoint, err), r.Body.Close())
	}
	return l, nil
}

// continuationMark returns the transaction with which a server's log must start in order to continue the backup.
func (m *Manifest) continuationMark(dir storage) (*TxnID, error) {
	if m.LastTxn != nil {
		return m.LastTxn, nil
	}
	return m.findTxnID(dir, m.Zxid)
}

// extend copies all transactions after the backup's last zxid from a server whose WAL still has them.
func (t *run) extend(ctx context.Context) error { return t.readNewLog(ctx, t.copyLog) }

// readNewLog calls read with the transactions after the backup's last zxid, from one server after another until it
// succeeds.
func (t *run) readNewLog(ctx context.Context, read func(*logReader, *logResponse) error) error {
	mark, noMark := t.manifest.continuationMark(t.dir)
	if noMark != nil && !isLogMissing(noMark) {
		return noMark
	}
	return t.tryEachServer(ctx, func(ctx context.Context) error {
		var body *logResponse
		start, err := mark, noMark
		if err == nil {
			body, err = t.transactions(ctx, mark.Zxid, 0)
		}
		// The state in which a server was created or restored is in no WAL, so only the cluster id can identify it.
		sameEnsemble := t.manifest.ClusterID != "" && t.manifest.ClusterID == t.barrier.ClusterID
		if isLogMissing(err) && t.manifest.LastTxn == nil && sameEnsemble {
			start = nil
			body, err = t.transactions(ctx, t.manifest.Zxid+1, 0)
		}
		if err != nil {
			return err
		}
		defer body.Close()
		if start != nil {
			return read(newLogReader(body, *start, t.manifest.Zxid), body)
		}
		c := newLogReader(body, TxnID{}, t.manifest.Zxid)
		c.lastZxid = wire.Zxid(t.manifest.Zxid)
		return read(c, body)
	})
}

func isLogMissing(err error) bool {
	gap, is := errors.AsType[*logGapError](err)
	return is && !gap.diverged
}

// copyLog copies the transactions after the backup's last zxid from one server. To verify that server and backup share
// one history, the WAL starts with a transaction that the backup already has. For example, if the mark is 5 and the
// backup ends at 7, the server must send 5, 6 and 7, and the backup stores what follows.
func (t *run) copyLog(c *logReader, body *logResponse) error {
	progressOf(t.dir).Start("Copying the log", 0, progress.UnitBytes)
	known := t.manifest.Zxid
	if body.lastZxid < known || t.snapshot != nil && body.lastZxid < t.snapshot.Zxid {
		return t.errBehind(body.lastZxid)
	}
	if err := c.skipKnown(); err != nil {
		return err
	}
	if s := &t.manifest.Snapshots[len(t.manifest.Snapshots)-1]; s.Zxid == known && s.LastTxnMillis == 0 {
		s.LastTxnMillis = c.lastTimestamped.Time
	}
	if body.lastZxid > known {
		return t.storeLog(c, body)
	}
	if t.barrier.Unconfirmed == "" {
		t.manifest.markIdleUntil(t.barrier.coveredUntil(&c.lastTimestamped))
	}
	return nil
}

// storeLog writes the rest of a server's log to a new file of the backup.
func (t *run) storeLog(c *logReader, body *logResponse) error {
	name := logName(c.log.AfterZxid)
	if !t.dir.exclusive() {
		name = t.manifest.uniqueName(name)
	}
	c.upto = body.lastZxid
	entry, err := putFile(t.dir, name, c)
	if err != nil {
		return incompleteError("the log", err)
	}
	c.log.FileEntry, c.log.Digest, c.log.Time = entry, body.digest, t.barrier.coveredUntil(&c.lastTimestamped)
	t.manifest.Time = c.log.Time
	t.manifest.Logs = append(t.manifest.Logs, c.log)
	if c.lastTimestamped.Zxid != 0 {
		t.manifest.LastTxn = &c.lastTimestamped
	}
	t.done.AddedTransactions, t.done.Bytes = c.records, t.done.Bytes+entry.Bytes
	return nil
}

// findTxnID finds a transaction from which to continue a backup whose manifest has no LastTxn. It returns the highest
// mzxid, with its mtime, in the newest snapshot at or before the given zxid.
func (m *Manifest) findTxnID(dir storage, known Zxid) (*TxnID, error) {
	i := len(m.Snapshots) - 1
	for i > 0 && m.Snapshots[i].Zxid > known {
		i--
	}
	mark := new(TxnID)
	err := m.Snapshots[i].scan(dir, func(_ string, z *schema.Znode) {
		if Zxid(z.Mzxid) > mark.Zxid {
			mark = &TxnID{Zxid(z.Mzxid), z.Mtime}
		}
	})
	switch {
	case errors.Is(err, errDamaged):
		return nil, &logGapError{why: err.Error()}
	case err != nil:
		return nil, err
	case mark.Zxid == 0:
		return nil, &logGapError{why: "the last backup has no znodes"}
	}
	return mark, nil
}

// markIdleUntil records in the manifest that the ensemble has committed nothing between the backup's last transaction
// and the given time.
func (m *Manifest) markIdleUntil(now time.Time) {
	m.Time = now
	if n := len(m.Logs); n > 0 && m.Logs[n-1].LastZxid == m.lastZxid() {
		m.Logs[n-1].Time = now
	}
}

// logReader validates a WAL that a server sends, and yields the bytes to store.
type logReader struct {
	in              *bufio.Reader
	log             LogFile   // the manifest entry for the records read so far
	lastTimestamped TxnID     // the last record with a timestamp; initially the record that the log must start with
	lastZxid        wire.Zxid // zxid of the last record read
	upto            Zxid      // the zxid with which the log must end
	records         int
	unread          []byte // the part of the last record that Read has not returned yet
}

// newLogReader returns a reader for a log that starts with the mark, for a backup that ends at the known zxid.
func newLogReader(from io.Reader, mark TxnID, known Zxid) *logReader {
	return &logReader{in: bufio.NewReaderSize(from, 64<<10), lastTimestamped: mark, log: LogFile{AfterZxid: known, LastZxid: known}}
}

// divergedHistory explains a gap in the backup when a server's WAL reaches back far enough, but has diverged from the
// backup.
const divergedHistory = "the ensemble does not have the last transactions of this backup: it was restored to a time before them"

// skipKnown skips the transactions that the backup already has. It fails if the server's WAL does not start with the
// expected transaction, or lacks the backup's last transaction.
func (c *logReader) skipKnown() error {
	known := wire.Zxid(c.log.LastZxid)
	for c.lastZxid < known {
		r, _, err := readRecord(c.in, c.lastZxid)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if err != nil || r.Zxid > known || c.lastZxid == 0 && c.lastTimestamped != (TxnID{Zxid(r.Zxid), r.Time}) {
			return &logGapError{why: divergedHistory, diverged: true}
		}
		c.lastZxid = r.Zxid
		if r.Time > 0 {
			c.lastTimestamped = TxnID{Zxid(r.Zxid), r.Time}
		}
	}
	return nil
}

// Read implements io.Reader.
func (c *logReader) Read(b []byte) (int, error) {
	if len(c.unread) == 0 {
		r, raw, err := readRecord(c.in, c.lastZxid)
		if errors.Is(err, io.EOF) && c.log.LastZxid != c.upto {
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			return 0, err
		}
		c.log.add(r)
		c.lastZxid, c.records = r.Zxid, c.records+1
		if r.Time > 0 {
			c.lastTimestamped = TxnID{c.log.LastZxid, r.Time}
		}
		c.unread = wal.AppendBackupRecord(c.unread[:0], schema.Entry{Zxid: r.Zxid, Data: raw})
	}
	n := copy(b, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

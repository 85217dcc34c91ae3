package backup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"troupe/cmd/troupe/progress"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/schema"
)

// logGapError means that no server's WAL still reaches back to the end of the backup, so a new snapshot is needed.
type logGapError struct{ why string }

func (e *logGapError) Error() string { return e.why }

// copySnapshot copies a snapshot, unless the backup already has an intact one at the same zxid.
func (t *run) copySnapshot(ctx context.Context) error {
	began := time.Now().UTC().Truncate(time.Second)
	voters, err := t.voters(ctx)
	if err != nil {
		return err
	}
	meter(t.dir).Start("Waiting for the server's snapshot", 0, "")
	r, err := t.getWhenFree(ctx, "snapshot")
	if err != nil {
		return err
	}
	defer r.Body.Close()
	s := SnapshotFile{Time: t.toServerTime(began), Digest: digestIn(r)}
	if err := s.Zxid.UnmarshalText([]byte(r.Header.Get("last_zxid"))); err != nil {
		return fmt.Errorf("the response from %s/snapshot has no valid last_zxid header: %w", t.url, err)
	}
	if n := len(t.m.Snapshots); n > 0 {
		if s.Zxid < t.m.last() {
			return t.errBehind(s.Zxid)
		}
		if newest := &t.m.Snapshots[n-1]; newest.Zxid == s.Zxid {
			if newest.intact(t.dir) {
				_, err := io.Copy(io.Discard, r.Body)
				return err
			}
			t.m.Snapshots = t.m.Snapshots[:n-1] // drop the manifest entry of the damaged snapshot, which the new copy replaces
		}
	}
	meter(t.dir).Start("Copying the snapshot", r.ContentLength, progress.UnitBytes)
	if s.FileEntry, err = t.upload(snapshotName(s.Zxid), r.Body); err != nil {
		return incomplete("the data", err)
	}
	t.m.Voters = voters
	t.addSnapshot(s, t.fetchTxnID(ctx, s.Zxid))
	return nil
}

// intact reports whether a snapshot's file is undamaged.
func (s *SnapshotFile) intact(dir storage) bool {
	return s.read(dir, func(io.Reader) error { return nil }) == nil
}

// upload writes a snapshot or log file to the backup's storage, and returns its manifest entry.
func (t *run) upload(name string, from io.Reader) (FileEntry, error) {
	name = t.m.newName(t.dir, name)
	p, err := putFile(t.dir, name, from)
	if err == nil {
		t.uploads = append(t.uploads, name)
	}
	return p, err
}

// digestIn returns the data digest that a server reports with a snapshot or a log; "" if there is none.
func digestIn(r *http.Response) string {
	return strings.TrimPrefix(r.Header.Get("Troupe-Data-Digest"), "0")
}

// addSnapshot adds a snapshot to the manifest. The mark argument identifies the snapshot's last transaction, or is nil.
func (t *run) addSnapshot(s SnapshotFile, mark *TxnID) {
	if mark != nil {
		s.LastTxnMillis = mark.Time
	}
	if t.snapshotTxn = mark; len(t.m.Snapshots) == 0 {
		t.m.LastTxn = mark
	}
	if t.m.Time.Before(s.Time) {
		t.m.Time = s.Time
	}
	t.m.Snapshots = append(t.m.Snapshots, s)
	t.done.CopiedSnapshot, t.done.Zxid, t.done.Bytes = true, s.Zxid, t.done.Bytes+s.Bytes
}

func (t *run) errBehind(at Zxid) error {
	return fmt.Errorf("the server is at zxid %v, but the backup in %s is already at %v: the server is behind the backup, or belongs to another ensemble. "+
		"If you rolled the server's data back manually, back up to a new location", at, t.Destination, t.m.last())
}

// fetchTxnID returns the TxnID of the transaction with a zxid, or nil if the server no longer has it or cannot serve
// its WAL.
func (t *run) fetchTxnID(ctx context.Context, at Zxid) *TxnID {
	body, err := t.transactions(ctx, at, at)
	if err != nil {
		return nil
	}
	defer body.Close()
	r, _, err := readRecord(body, 0)
	if err != nil || Zxid(r.Zxid) != at || r.Time == 0 {
		return nil
	}
	return &TxnID{at, r.Time}
}

// serverLog is a server's response with a part of its WAL.
type serverLog struct {
	io.ReadCloser
	upto   Zxid   // zxid of the last transaction in the response
	digest string // data digest after that transaction
}

// transactions requests the log from one zxid to another, or to its end if to is 0.
func (t *run) transactions(ctx context.Context, from, to Zxid) (*serverLog, error) {
	command := "transactions?from=" + from.String()
	if to > 0 {
		command += "&to=" + to.String()
	}
	r, err := t.getWhenFree(ctx, command)
	if err != nil {
		return nil, err
	}
	if strings.HasPrefix(r.Header.Get("Content-Type"), "application/json") {
		return nil, errors.Join(&logGapError{"the server's release is too old to send its transaction log"}, r.Body.Close())
	}
	l := &serverLog{ReadCloser: r.Body, digest: digestIn(r)}
	if err := l.upto.UnmarshalText([]byte(r.Header.Get("last_zxid"))); err != nil {
		return nil, errors.Join(fmt.Errorf("the response from %s/transactions has no valid last_zxid header: %w", t.url, err), r.Body.Close())
	}
	return l, nil
}

// extend copies all transactions after the backup's last zxid (the known argument) from a server whose WAL still has
// them.
func (t *run) extend(ctx context.Context, known Zxid, began time.Time) error {
	mark := t.m.LastTxn
	if torn := t.m.checkSizes(t.dir, t.m.last()); unreachable(t.dir, torn) {
		return torn
	} else if torn != nil {
		// New transactions cannot be restored on top of damaged files, so a new snapshot is needed.
		if err := t.tryEachServer(ctx, t.copySnapshot); err != nil {
			return err
		}
		t.done.LogGapReason = fmt.Sprintf("%v, so some earlier states cannot be restored", torn)
		if mark == nil { // the backup has no known last transaction to continue from, and the new snapshot already has the new ones
			t.m.LastTxn = t.snapshotTxn
			return nil
		}
	}
	if mark == nil {
		var err error
		if mark, err = t.m.findTxnID(t.dir, known); err != nil {
			return err
		}
	}
	return t.tryEachServer(ctx, func(ctx context.Context) error { return t.copyLog(ctx, mark, known, began) })
}

// copyLog copies the transactions after the backup's last zxid from one server. To verify that server and backup share
// one history, it requests the WAL from a transaction that the backup already has. For example, with mark=5 and
// known=7, the server must send 5, 6 and 7, and the backup stores what follows.
func (t *run) copyLog(ctx context.Context, mark *TxnID, known Zxid, began time.Time) error {
	meter(t.dir).Start("Copying the log", 0, progress.UnitBytes)
	body, err := t.transactions(ctx, mark.Zxid, 0)
	if err != nil {
		return err
	}
	defer body.Close()
	upto, began := body.upto, t.toServerTime(began)
	if upto < t.m.last() { // the log has to include the zxid of a snapshot that was just copied
		return t.errBehind(upto)
	}
	c := &logReader{in: bufio.NewReaderSize(body, 1<<20), mark: *mark, log: LogFile{AfterZxid: known, LastZxid: known, Time: began.UTC(), Digest: body.digest}}
	if err := c.skipKnown(); err != nil {
		return err
	}
	if s := &t.m.Snapshots[len(t.m.Snapshots)-1]; s.Zxid == known && s.LastTxnMillis == 0 {
		s.LastTxnMillis = c.mark.Time
	}
	t.m.Time = began.UTC().Truncate(time.Second)
	if upto == known {
		t.m.markIdleUntil(began)
		return nil
	}
	return t.storeLog(c, upto)
}

// storeLog writes the transactions from a server's WAL to a new log file in the backup. It fails unless the last one
// has the given zxid.
func (t *run) storeLog(c *logReader, upto Zxid) error {
	piece, err := t.upload(logName(c.log.AfterZxid), c)
	if err == nil && c.log.LastZxid != upto {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return incomplete("the log", err)
	}
	c.log.FileEntry = piece
	t.m.LastTxn, t.m.Logs = &c.mark, append(t.m.Logs, c.log)
	t.done.AddedTransactions, t.done.Bytes = c.records, t.done.Bytes+piece.Bytes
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
		return nil, &logGapError{err.Error()}
	case err != nil:
		return nil, err
	case mark.Zxid == 0:
		return nil, &logGapError{"the last backup has no znodes"}
	}
	return mark, nil
}

// sameEnsemble returns an error if the new snapshot is from another ensemble: it shares no znode with the newest readable
// earlier one, and the backup's logs have not created its znodes either. Without a readable earlier snapshot, the new
// one is accepted.
func (t *run) sameEnsemble() error {
	last := len(t.m.Snapshots) - 1
	before, found, err := newestFingerprints(t.dir, t.m.Snapshots[:last])
	if !found {
		return err
	}
	var logEnd Zxid
	if n := len(t.m.Logs); n > 0 {
		logEnd = t.m.Logs[n-1].LastZxid
	}
	var newest TxnID // the newest transaction that created a znode of the snapshot and lies within the backup's logs
	some, common := false, false
	err = t.m.Snapshots[last].scan(t.dir, func(path string, z *schema.Znode) {
		if !isClientZnode(path, z) {
			return
		}
		some, common = true, common || before.has(path, z)
		if created := Zxid(z.Czxid); newest.Zxid < created && created <= logEnd {
			newest = TxnID{created, z.Ctime}
		}
	})
	if err != nil || !some || common || len(before) == 0 {
		return err
	}
	if logged, err := t.m.hasTxn(t.dir, newest); logged || err != nil {
		return err
	}
	return fmt.Errorf("the backup in %s belongs to another ensemble: it has no znode in common with this server. Back up to another location", t.Destination)
}

// hasTxn reports whether an intact log file of the backup contains the transaction with this zxid and timestamp.
func (m *Manifest) hasTxn(dir storage, id TxnID) (found bool, err error) {
	i := slices.IndexFunc(m.Logs, func(l LogFile) bool { return l.AfterZxid < id.Zxid && id.Zxid <= l.LastZxid })
	if i < 0 {
		return false, nil
	}
	err = m.Logs[i].each(dir, wire.Zxid(id.Zxid)-1, func(r *schema.Record) error {
		found = id == TxnID{Zxid(r.Zxid), r.Time}
		return errStopReading
	})
	if errors.Is(err, errDamaged) {
		return false, nil
	}
	return found, err
}

// newestFingerprints returns the fingerprints of the newest snapshot that can be read. found is false if there is none.
func newestFingerprints(dir storage, all []SnapshotFile) (f fingerprints, found bool, err error) {
	for i := len(all) - 1; i >= 0; i-- {
		f = nil
		if err := all[i].scan(dir, f.add); !errors.Is(err, errDamaged) {
			slices.Sort(f)
			return f, err == nil, err
		}
	}
	return nil, false, nil
}

// markIdleUntil records in the manifest that the ensemble has committed nothing between the backup's last transaction
// and the given time.
func (m *Manifest) markIdleUntil(now time.Time) {
	if n := len(m.Logs); n > 0 && m.Logs[n-1].LastZxid == m.last() {
		m.Logs[n-1].Time = now.UTC()
	}
}

// logReader validates a WAL that a server sends, and yields the bytes to store.
type logReader struct {
	in      *bufio.Reader
	log     LogFile   // the manifest entry for the records read so far
	mark    TxnID     // the last record with a timestamp; initially the record that the log must start with
	at      wire.Zxid // zxid of the last record read
	records int
	rest    []byte // the part of the last record that Read has not returned yet
}

// divergedHistory explains a gap in the backup when a server's WAL reaches back far enough, but has diverged from the
// backup.
const divergedHistory = "the ensemble does not have the last transactions of this backup: it was restored to a time before them"

// skipKnown skips the transactions that the backup already has. It fails if the server's WAL does not start with the
// expected transaction, or lacks the backup's last transaction.
func (c *logReader) skipKnown() error {
	known := wire.Zxid(c.log.LastZxid)
	for c.at < known {
		r, _, err := readRecord(c.in, c.at)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if err != nil || r.Zxid > known || c.at == 0 && c.mark != (TxnID{Zxid(r.Zxid), r.Time}) {
			return &logGapError{divergedHistory}
		}
		if c.at = r.Zxid; r.Time > 0 {
			c.mark = TxnID{Zxid(r.Zxid), r.Time}
		}
	}
	return nil
}

// Read implements io.Reader.
func (c *logReader) Read(b []byte) (int, error) {
	if len(c.rest) == 0 {
		r, raw, err := readRecord(c.in, c.at)
		if err != nil {
			return 0, err
		}
		c.at, c.log.LastZxid = r.Zxid, Zxid(r.Zxid)
		if c.records++; r.Time > 0 {
			c.mark, c.log.MaxTxnMillis = TxnID{c.log.LastZxid, r.Time}, max(c.log.MaxTxnMillis, r.Time)
		}
		c.rest = wal.AppendBackupRecord(c.rest[:0], schema.Entry{Zxid: r.Zxid, Data: raw})
	}
	n := copy(b, c.rest)
	c.rest = c.rest[n:]
	return n, nil
}

package ldb

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/internal/diskerr"
)

// dirSyncer is a storage that can fsync its directory. A storage without this method needs no directory sync.
type dirSyncer interface {
	SyncDir() error
}

// Disk adds to a storage what LevelDB lacks:
//
//   - It syncs the directory when a file is created, so that a
//     synced write cannot vanish together with its file's directory entry.
//   - After the first write, sync or creation that fails, it refuses all others.
//     LevelDB would continue, reuse the failed batch's sequence numbers and lose what
//     it acknowledged afterwards, or trust a sync repeated after a failed one.
//   - It preallocates journals (preallocate.go).
//   - It counts the bytes in the files.
type Disk struct {
	storage.Storage
	dir dirSyncer // syncs the directory; nil if the storage needs no directory sync

	failure             *WriteFailure
	preallocateBytes    int64                      // bytes of zeros to preallocate ahead of journal writes
	NoSync              bool                       // fsync is disabled
	ThrottleCompactions atomic.Bool                // throttle compactions after each sync, unless CompactionWaiters > 0
	CompactionWaiters   atomic.Int32               // number of operations that wait for a table to be written
	journalSizes        map[storage.FileDesc]int64 // data size of each journal found at opening, without the preallocated zeros

	mu               sync.Mutex
	sizes            map[storage.FileDesc]int64
	totalBytes       int64
	journal          journalEnd // the journal being written
	unsyncedManifest bool       // a manifest has unsynced writes: the next start may or may not use the files they name
}

// journalEnd is the number of bytes written to a journal, excluding preallocated zeros.
type journalEnd struct {
	fd   storage.FileDesc
	size int64
}

// WriteFailure holds the first write error. Invariant: once it is set, nothing more is written to any database that shares
// it.
type WriteFailure struct {
	mu     sync.Mutex
	err    error
	failed chan struct{} // closed when err is set; nil until somebody waits for it
}

// done returns a channel that is closed at the first write error.
func (f *WriteFailure) done() <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failed == nil {
		f.failed = make(chan struct{})
		if f.err != nil {
			close(f.failed)
		}
	}
	return f.failed
}

// Record records err, unless an earlier error is recorded.
func (f *WriteFailure) Record(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err == nil {
		f.err = err
		if f.failed != nil {
			close(f.failed)
		}
	}
}

// NewDisk wraps a LevelDB storage. journalBytes is the expected size of a journal, which determines the preallocation step.
func NewDisk(s storage.Storage, failed *WriteFailure, journalBytes int) (*Disk, error) {
	if failed == nil {
		failed = new(WriteFailure)
	}
	d := &Disk{Storage: s, failure: failed, preallocateBytes: min(PreallocateBytes, int64(journalBytes)/journalPart),
		sizes: make(map[storage.FileDesc]int64), journalSizes: make(map[storage.FileDesc]int64)}
	d.dir, _ = s.(dirSyncer)
	fds, err := s.List(storage.TypeAll)
	if err != nil {
		return nil, err
	}
	for _, fd := range fds {
		n, err := fileSize(s, fd)
		if err != nil {
			return nil, err
		}
		d.grow(fd, n)
	}
	return d, nil
}

func fileSize(s storage.Storage, fd storage.FileDesc) (int64, error) {
	r, err := s.Open(fd)
	if err != nil {
		return 0, err
	}
	n, err := r.Seek(0, io.SeekEnd)
	return n, errors.Join(err, r.Close())
}

// Log drops LevelDB's messages about its compactions.
func (d *Disk) Log(string) {}

func (d *Disk) Create(fd storage.FileDesc) (storage.Writer, error) {
	w, err := d.CreateFile(fd)
	if err != nil {
		return nil, err
	}
	return w, nil
}

// CreateFile is Create with a concrete result type.
func (d *Disk) CreateFile(fd storage.FileDesc) (*DiskWriter, error) {
	if err := d.WriteFailure(); err != nil {
		return nil, err
	}
	w, err := d.Storage.Create(fd)
	if err != nil {
		return nil, d.StopWrites(err)
	}
	d.removeSize(fd)
	if err := d.SyncDir(); err != nil {
		return nil, errors.Join(err, w.Close())
	}
	if f, ok := w.(randomAccessFile); ok && fd.Type == storage.TypeJournal {
		d.beginJournal(fd, 0)
		return &DiskWriter{Writer: &PreallocatedWriter{randomAccessFile: f, preallocateBytes: d.preallocateBytes}, disk: d, fd: fd}, nil
	}
	return &DiskWriter{Writer: w, disk: d, fd: fd}, nil
}

// Reopen opens a journal for appending at offset end. Preallocated zeros may follow there.
func (d *Disk) Reopen(fd storage.FileDesc, end int64) (*DiskWriter, error) {
	w, err := d.Storage.(Reopener).Reopen(fd)
	if err != nil {
		return nil, d.StopWrites(err)
	}
	a := &PreallocatedWriter{randomAccessFile: w.(randomAccessFile), preallocateBytes: d.preallocateBytes, writeOffset: end, fileLength: d.sizes[fd]}
	d.beginJournal(fd, end)
	return &DiskWriter{Writer: a, disk: d, fd: fd}, nil
}

// Open implements storage.Storage. It hides the preallocated zeros at the end of a journal, which LevelDB would mistake
// for corruption.
func (d *Disk) Open(fd storage.FileDesc) (storage.Reader, error) {
	r, err := d.Storage.Open(fd)
	if size, cut := d.journalSizes[fd]; cut && err == nil {
		r = &trimmedJournalReader{r, io.LimitReader(r, size)}
	}
	return r, err
}

// trimmedJournalReader reads a journal without the zeros at its end.
type trimmedJournalReader struct {
	storage.Reader
	data io.Reader
}

func (r *trimmedJournalReader) Read(p []byte) (int, error) { return r.data.Read(p) }

func (d *Disk) SetMeta(fd storage.FileDesc) error {
	if err := d.WriteFailure(); err != nil {
		return err
	}
	err := d.Storage.SetMeta(fd)
	if err != nil {
		d.noteManifest(fd, true) // despite the error, CURRENT may name this manifest after a restart
	}
	return d.StopWrites(err)
}

// Remove implements storage.Storage. It still works after a write failure, since LevelDB removes only obsolete files.
// It refuses after a failed manifest sync: LevelDB then removes the files that this manifest names, although the next
// start may need them.
func (d *Disk) Remove(fd storage.FileDesc) error {
	if err := d.WriteFailure(); err != nil && d.manifestUnsynced() {
		return err
	}
	err := d.Storage.Remove(fd)
	if err == nil {
		d.removeSize(fd)
	}
	return err
}

func (d *Disk) Rename(from, to storage.FileDesc) error {
	if err := d.WriteFailure(); err != nil {
		return err
	}
	if err := d.Storage.Rename(from, to); err != nil {
		return d.StopWrites(err)
	}
	d.mu.Lock()
	n := d.sizes[from]
	d.mu.Unlock()
	d.removeSize(from)
	d.removeSize(to)
	d.grow(to, n)
	return d.SyncDir()
}

// SyncDir syncs the directory. A failure stops all writes.
func (d *Disk) SyncDir() error {
	if d.dir == nil {
		return nil
	}
	return d.StopWrites(d.dir.SyncDir())
}

// WriteFailure returns the first write error, or nil.
func (d *Disk) WriteFailure() error {
	d.failure.mu.Lock()
	defer d.failure.mu.Unlock()
	return d.failure.err
}

// StopWrites records err, if it is not nil, as the error that stops all writes, and returns it.
func (d *Disk) StopWrites(err error) error {
	if err == nil {
		return nil
	}
	d.failure.Record(err)
	return err
}

// Size is the number of bytes in all files.
func (d *Disk) Size() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.totalBytes
}

func (d *Disk) manifestUnsynced() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.unsyncedManifest
}

// noteManifest records whether a manifest has unsynced writes. It ignores other files.
func (d *Disk) noteManifest(fd storage.FileDesc, unsynced bool) {
	if fd.Type == storage.TypeManifest {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.unsyncedManifest = unsynced
	}
}

// ManifestSize is the number of bytes in all manifests.
func (d *Disk) ManifestSize() (bytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for fd, n := range d.sizes {
		if fd.Type == storage.TypeManifest {
			bytes += n
		}
	}
	return bytes
}

func (d *Disk) grow(fd storage.FileDesc, n int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sizes[fd] += n
	d.totalBytes += n
}

// beginJournal records that a journal receives all further records, from an offset on.
func (d *Disk) beginJournal(fd storage.FileDesc, end int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.journal = journalEnd{fd, end}
}

// wroteJournal records a journal's new end offset, and that its file has grown by n bytes. A write does not make a
// journal the current one: LevelDB flushes the previous journal after it has created the next, and then deletes it.
func (d *Disk) wroteJournal(fd storage.FileDesc, end, n int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.journal.fd == fd {
		d.journal.size = end
	}
	d.sizes[fd] += n
	d.totalBytes += n
}

func (d *Disk) removeSize(fd storage.FileDesc) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.totalBytes -= d.sizes[fd]
	delete(d.sizes, fd)
}

// maxUnsyncedBytes is the maximum number of unsynced bytes in a file. One large checkpoint sync would delay the log's syncs on
// the same disk, which clients wait for.
const maxUnsyncedBytes = 1 << 20

// Compactions are throttled, because they share the disk with the log's syncs: after each sync, a compaction sleeps
// pauseFactor times as long as it has worked, but at most maxPause.
const (
	pauseFactor = 3
	maxPause    = 100 * time.Millisecond
)

// DiskWriter writes one file of a Disk.
type DiskWriter struct {
	storage.Writer
	disk          *Disk
	fd            storage.FileDesc
	unsyncedBytes int       // bytes written since the last sync
	synced        bool      // nothing was written since the last sync
	workStartedAt time.Time // start of the current work period, which determines the length of the next throttling pause
}

// throttle sleeps to throttle a compaction's writing of a table, unless an operation is waiting for that table.
func (w *DiskWriter) throttle() {
	if w.disk.ThrottleCompactions.Load() && w.fd.Type == storage.TypeTable && w.disk.CompactionWaiters.Load() == 0 {
		time.Sleep(min(pauseFactor*time.Since(w.workStartedAt), maxPause))
		w.workStartedAt = time.Now()
	}
}

// SuspendThrottling turns compaction throttling off until the returned function is called.
func (d *Disk) SuspendThrottling() (done func()) {
	d.CompactionWaiters.Add(1)
	return func() { d.CompactionWaiters.Add(-1) }
}

// Write implements storage.Writer.
func (w *DiskWriter) Write(p []byte) (int, error) {
	var extension int64
	if a, ok := w.Writer.(*PreallocatedWriter); ok {
		extension = a.defaultExtension(len(p))
	}
	return w.WriteAndExtend(p, extension)
}

// WriteAndExtend is like Write. If p ends beyond a journal's preallocated zeros, it adds the given number of zeros.
func (w *DiskWriter) WriteAndExtend(p []byte, extension int64) (int, error) {
	if err := w.disk.WriteFailure(); err != nil {
		return 0, err
	}
	n, err := w.writeCounted(p, extension)
	w.disk.noteManifest(w.fd, err == nil) // a partly written manifest record is ignored at the next start, so only a complete one counts
	w.synced = false
	if w.workStartedAt.IsZero() {
		w.workStartedAt = time.Now()
	}
	w.unsyncedBytes += n
	if err == nil && w.unsyncedBytes >= maxUnsyncedBytes && !w.disk.NoSync {
		err = w.Sync()
		w.throttle()
		return n, err
	}
	return n, w.disk.StopWrites(err)
}

// WritePart writes the beginning of a journal record, and leaves the sync to the WriteAndExtend that ends the record.
func (w *DiskWriter) WritePart(p []byte) error {
	if err := w.disk.WriteFailure(); err != nil {
		return err
	}
	n, err := w.writeCounted(p, 0)
	w.synced = false
	w.unsyncedBytes += n
	return w.disk.StopWrites(err)
}

// Preallocate extends the journal with zeros up to the given size, in synced steps. It stops early when the channel is
// closed, which means that a writer is waiting for the file.
func (w *DiskWriter) Preallocate(size int64, wanted <-chan struct{}) error {
	a, ok := w.Writer.(*PreallocatedWriter)
	if !ok || w.disk.NoSync {
		return nil
	}
	for before := a.fileLength; before < size; before = a.fileLength {
		select {
		case <-wanted:
			return nil
		default:
		}
		err := a.preallocate(min(before+maxUnsyncedBytes, size))
		w.disk.grow(w.fd, a.fileLength-before)
		if err != nil || a.fileLength <= before { // the disk is full
			return w.disk.StopWrites(err)
		}
	}
	return nil
}

// writeCounted writes p, and accounts for the growth of the file.
func (w *DiskWriter) writeCounted(p []byte, extension int64) (int, error) {
	a, ok := w.Writer.(*PreallocatedWriter)
	if !ok {
		n, err := w.Writer.Write(p)
		w.disk.grow(w.fd, int64(n))
		return n, err
	}
	before := a.fileLength
	n, err := a.write(p, extension)
	w.disk.wroteJournal(w.fd, a.writeOffset, a.fileLength-before)
	return n, err
}

func (w *DiskWriter) Close() error {
	err := w.Writer.Close()
	if a, ok := w.Writer.(*PreallocatedWriter); ok && err == nil {
		w.disk.grow(w.fd, a.writeOffset-a.fileLength)
	}
	return err
}

func (w *DiskWriter) Sync() error {
	if err := w.disk.WriteFailure(); err != nil {
		return err
	}
	if w.synced { // Write has already synced the end of a large write
		return nil
	}
	w.unsyncedBytes = 0
	err := w.Writer.Sync()
	w.synced = err == nil
	if w.synced {
		w.disk.noteManifest(w.fd, false)
	}
	return w.disk.StopWrites(err)
}

// CheckNoFileMissing checks that no file of a segment is missing.
func (d *Disk) CheckNoFileMissing() error {
	fd, err := d.GetMeta()
	if errors.Is(err, fs.ErrNotExist) {
		return diskerr.Corruptf("the segment is missing")
	}
	if err != nil {
		return err
	}
	m, err := readManifest(d, fd)
	if err != nil {
		return err
	}
	journals, err := d.List(storage.TypeJournal)
	if err != nil {
		return err
	}
	due := storage.FileDesc{Type: storage.TypeJournal, Num: int64(m.oldestJournal)}
	older := func(a, b storage.FileDesc) int { return cmp.Compare(a.Num, b.Num) }
	allOlder := len(journals) == 0 || older(slices.MaxFunc(journals, older), due) < 0
	if due.Num > 0 && allOlder {
		return diskerr.Corruptf("file %s is missing", due)
	}
	return m.checkTables(d)
}

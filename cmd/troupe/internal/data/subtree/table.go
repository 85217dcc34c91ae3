package subtree

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"iter"
	"os"
	"slices"
	"sort"

	"troupe/wire"
)

// runBytes is how much of a table is sorted in memory at a time. It is a variable for tests.
var runBytes = 4 << 20

// spool is the temporary file of a command's tables. It has no name, so that it disappears however the command ends.
type spool struct {
	file *os.File // nil until a table outgrows runBytes
	size int64
	err  error // of a failed read, which ends a table's iteration early
}

// store moves a run to the file. The run stays in memory if that fails, because a full or read-only $TMPDIR must not
// stop a restore.
func (s *spool) store(run []byte) *io.SectionReader {
	if s.file == nil {
		if f, err := os.CreateTemp("", "troupe-znodes-"); err == nil && os.Remove(f.Name()) == nil {
			s.file = f
		}
	}
	if _, err := s.file.WriteAt(run, s.size); err != nil { // also for a nil file
		return inMemory(run)
	}
	s.size += int64(len(run))
	return io.NewSectionReader(s.file, s.size-int64(len(run)), int64(len(run)))
}

func inMemory(run []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(run), 0, int64(len(run)))
}

// row is a pointer to a value that a table can hold.
type row[T any] interface {
	*T
	key() string // a znode's path
	encode(*wire.Encoder)
	decode(path string, d *wire.Decoder)
}

// table holds any number of rows in bounded memory, and returns them depth first. Rows with the same path keep their
// order. It is an external merge sort.
type table[T any, R row[T]] struct {
	spool   *spool
	count   int
	runs    []*io.SectionReader // each is sorted
	pending []pendingRow        // the rows of the next run
	encoded wire.Encoder        // their bytes
}

type pendingRow struct {
	path       string
	start, end int
}

func (t *table[T, R]) add(r R) {
	start := t.encoded.Len()
	t.encoded.String(r.key())
	frame := t.encoded.BeginFrame()
	r.encode(&t.encoded)
	t.encoded.EndFrame(frame)
	t.pending = append(t.pending, pendingRow{r.key(), start, t.encoded.Len()})
	t.count++
	if t.encoded.Len() >= runBytes {
		t.runs = append(t.runs, t.spool.store(t.takeRun()))
	}
}

func (t *table[T, R]) takeRun() []byte {
	slices.SortStableFunc(t.pending, func(a, b pendingRow) int { return ComparePaths(a.path, b.path) })
	run := make([]byte, 0, t.encoded.Len())
	for _, r := range t.pending {
		run = append(run, t.encoded.Bytes()[r.start:r.end]...)
	}
	t.pending = t.pending[:0]
	t.encoded.Reset()
	return run
}

// runReader is a position in a run: after the path of a row, and before the rest of it.
type runReader struct {
	in        *bufio.Reader
	index     int
	path      string
	pathBytes []byte
}

// readField reads the next field, into buffer if that is large enough.
func (r *runReader) readField(buffer []byte) ([]byte, error) {
	length, err := r.in.Peek(4)
	if err != nil {
		return nil, err
	}
	n := int(binary.BigEndian.Uint32(length))
	_, _ = r.in.Discard(len(length)) // cannot fail after Peek
	field := slices.Grow(buffer[:0], n)[:n]
	_, err = io.ReadFull(r.in, field)
	return field, err
}

// all is an iter.Seq of the rows. The caller checks spool.err afterward.
func (t *table[T, R]) all(yield func(*T) bool) {
	if len(t.pending) > 0 {
		t.runs = append(t.runs, inMemory(t.takeRun()))
		t.pending, t.encoded = nil, wire.Encoder{}
	}
	if err := t.merge(yield); err != nil {
		t.spool.err = fmt.Errorf("cannot read a temporary file in %s: %w", os.TempDir(), err)
	}
}

func (t *table[T, R]) merge(yield func(*T) bool) error {
	var queue []*runReader // the reader of the next row is last
	var d wire.Decoder
	advance := func(r *runReader) (err error) {
		r.pathBytes, err = r.readField(r.pathBytes)
		if err == io.EOF {
			return nil
		}
		r.path = string(r.pathBytes)
		queue = slices.Insert(queue, sort.Search(len(queue), func(i int) bool {
			order := ComparePaths(queue[i].path, r.path)
			return order < 0 || order == 0 && queue[i].index < r.index
		}), r)
		return err
	}
	for i, run := range t.runs {
		if err := advance(&runReader{in: bufio.NewReaderSize(io.NewSectionReader(run, 0, run.Size()), 16<<10), index: i}); err != nil {
			return err
		}
	}
	for len(queue) > 0 {
		r := queue[len(queue)-1]
		queue = queue[:len(queue)-1]
		encoded, err := r.readField(nil) // the row keeps parts of it
		if err != nil {
			return err
		}
		next := new(T)
		d = *wire.NewDecoder(encoded)
		R(next).decode(r.path, &d)
		if !yield(next) {
			return nil
		}
		if err := advance(r); err != nil {
			return err
		}
	}
	return nil
}

// cursor reads sorted rows in step with another depth-first iteration.
type cursor[T any, R row[T]] struct {
	next func() (*T, bool)
	stop func()
	head R // nil at the end
}

func newCursor[T any, R row[T]](rows iter.Seq[*T]) *cursor[T, R] {
	c := new(cursor[T, R])
	c.next, c.stop = iter.Pull(rows)
	c.head, _ = c.next()
	return c
}

// take returns the next row unless it comes after a path, and otherwise nil. No row comes after "".
func (c *cursor[T, R]) take(upTo string) R {
	taken := c.head
	if taken == nil || upTo != "" && ComparePaths(taken.key(), upTo) > 0 {
		return nil
	}
	c.head, _ = c.next()
	return taken
}

// batchBytes limits the data of the znodes that are read or compared at a time.
const batchBytes = 4 << 20

// batches groups rows by up to readBatch, or fewer if their data exceed batchBytes.
func batches[R interface{ dataBytes() int }](rows iter.Seq[R]) iter.Seq[[]R] {
	return func(yield func([]R) bool) {
		var batch []R
		size := 0
		for r := range rows {
			batch, size = append(batch, r), size+r.dataBytes()
			if len(batch) < readBatch && size < batchBytes {
				continue
			}
			if !yield(batch) {
				return
			}
			batch, size = nil, 0
		}
		if len(batch) > 0 {
			yield(batch)
		}
	}
}

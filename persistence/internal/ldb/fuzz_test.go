package ldb

import (
	"bytes"
	"errors"
	"io"
	"math/rand"
	"testing"

	"github.com/syndtr/goleveldb/leveldb/journal"

	"troupe/bench/tests/servertest"
	"troupe/persistence/internal/diskerr"
)

// walkAll returns the complete records of a journal, and how the journal ends.
func walkAll(b []byte) (records [][]byte, e JournalTail, err error) {
	var open []byte
	e, err = WalkJournal(bytes.NewReader(b), func(c JournalFragment) error {
		open = append(open, c.Payload...)
		if c.IsLast() {
			records = append(records, open)
			open = nil
		}
		return nil
	}, func(payload []byte) bool { return true })
	return records, e, err
}

// FuzzJournal reads arbitrary bytes, and compares the records with those that LevelDB's strict reader finds.
func FuzzJournal(f *testing.F) {
	f.Add(makeJournal(f, 10, 100, 0, 40000, 3))
	f.Add(makeJournal(f, 10, 100)[:50])
	f.Add(append(makeJournal(f, 10, 100), make([]byte, 100)...))
	f.Add(append(makeJournal(f, 10, 100)[:100], make([]byte, 1000)...))
	f.Fuzz(func(t *testing.T, b []byte) {
		got, e, err := walkAll(b)
		if err != nil && !errors.Is(err, diskerr.ErrCorrupt) {
			t.Fatal(err)
		}
		whole := e.TailState == TailClean
		if err == nil && (e.DroppedBytes > e.Size || (e.DroppedBytes > 0) == whole || e.Size > int64(len(b)) ||
			!allZero(b[e.Size:]) || e.Size < int64(len(b)) && !whole) {
			t.Fatalf("journal of %d bytes: the reported tail %+v is inconsistent with its content", len(b), e)
		}
		r := journal.NewReader(bytes.NewReader(b), nil, true, true)
		for i := 0; ; i++ {
			var want []byte
			next, rerr := r.Next()
			if rerr == nil {
				want, rerr = io.ReadAll(next)
			}
			if rerr != nil {
				// LevelDB silently skips an incomplete header, and fragments that are out of order.
				if err == nil && i != len(got) || i > len(got) {
					t.Fatalf("read %d records, want as many as LevelDB's reader: %d (error %v)", len(got), i, rerr)
				}
				return
			}
			if i == len(got) && err != nil {
				return
			}
			if i >= len(got) || !bytes.Equal(got[i], want) {
				t.Fatalf("record %d of %d is missing or differs from what LevelDB reads", i, len(got))
			}
		}
	})
}

func makeJournal(t testing.TB, sizes ...int) []byte {
	rnd := rand.New(rand.NewSource(1))
	records := make([][]byte, len(sizes))
	for i, n := range sizes {
		records[i] = make([]byte, n)
		rnd.Read(records[i])
	}
	return journalOf(t, records...)
}

func journalOf(t testing.TB, records ...[]byte) []byte {
	var b bytes.Buffer
	w := journal.NewWriter(&b)
	for _, p := range records {
		r, err := w.Next()
		if err == nil {
			_, err = r.Write(p)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// FuzzJournalTail checks how truncated and corrupt journals are classified; see spoilJournal.
func FuzzJournalTail(f *testing.F) {
	f.Add(10, 300, 33000, 100, uint32(50), byte(0))
	f.Add(1, 0, 70000, 9, uint32(1000), byte(1))
	f.Add(32755, 20, 20, 20, uint32(20), byte(0x80))
	f.Fuzz(func(t *testing.T, n1, n2, n3, n4 int, at uint32, change byte) {
		spoilJournal(t, [4]int{n1, n2, n3, n4}, at, change)
	})
}

func TestJournal_DistinguishesTruncationFromCorruption(t *testing.T) {
	t.Parallel()
	rnd := rand.New(rand.NewSource(1))
	n := 2000
	switch {
	case raceDetector:
		n = 200
	case !servertest.LongTestsEnabled():
		n = 500
	}
	for range n {
		var sizes [4]int
		for i := range sizes {
			sizes[i] = rnd.Intn([]int{20, 1000, 70000}[rnd.Intn(3)])
		}
		spoilJournal(t, sizes, rnd.Uint32(), byte(rnd.Intn(2)*(1<<rnd.Intn(8))))
	}
}

// spoilJournal writes a journal, and then corrupts one byte or, if the change argument is 0, truncates it. Only the
// records before the damage may be read. Truncation must not be reported as corruption, and corruption must be
// detected.
func spoilJournal(t *testing.T, sizes [4]int, at uint32, change byte) {
	for i := range sizes {
		sizes[i] &= 1<<16 - 1
	}
	whole := makeJournal(t, sizes[:]...)
	all, e, err := walkAll(whole)
	if err != nil || e.TailState != TailClean || len(all) != len(sizes) {
		t.Fatalf("got %d records, tail %+v, %v; want %d records and a clean tail", len(all), e, err, len(sizes))
	}
	b := bytes.Clone(whole)
	i := int(at) % len(b)
	if change == 0 {
		b = b[:i]
	} else {
		b[i] ^= change
	}
	got, e, err := walkAll(b)
	for i := range got {
		if i >= len(all) || !bytes.Equal(got[i], all[i]) {
			t.Fatalf("record %d is not what was written", i)
		}
	}
	switch {
	case change == 0 && (err != nil || e.TailState == TailCorrupt):
		t.Fatalf("journal truncated to %d of %d bytes: got tail %+v, error %v; want no corruption reported", i, len(whole), e, err)
	case change != 0 && err == nil && e.TailState == TailClean && !padding(whole, i):
		t.Fatalf("byte %d of %d changed by %x: the corruption was not detected", i, len(whole), change)
	}
}

// padding reports whether a byte lies in the unused end of a block.
func padding(b []byte, i int) bool {
	block := i / BlockSize * BlockSize
	j := &JournalReader{R: bytes.NewReader(b[block:])}
	for {
		if _, err := j.Next(); err != nil || j.BlockOffset > 0 {
			return j.BlockOffset > 0 || err != nil
		}
		if block+j.pos > i {
			return false
		}
		if rest := min(BlockSize, len(b)-block) - j.pos; rest < FragmentHeaderSize {
			return true
		}
	}
}

func FuzzManifest(f *testing.F) {
	f.Add([]byte{2, 9, 3, 10, 4, 200, 1})
	f.Add([]byte{7, 0, 5, 200, 1, 2, 'a', 'b', 1, 'c', 6, 0, 5})
	f.Add([]byte{1, 255, 255, 255, 255, 255, 255, 255, 255, 255, 1})
	f.Fuzz(func(t *testing.T, b []byte) {
		m := &manifest{tables: make(map[uint64]int64)}
		if err := m.apply(b); err != nil && !errors.Is(err, diskerr.ErrCorrupt) {
			t.Fatal(err)
		}
	})
}

package wal

import (
	"bytes"
	"errors"
	"math/rand"
	"testing"

	"github.com/syndtr/goleveldb/leveldb/journal"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

func FuzzRecord(f *testing.F) {
	value := appendRecord(nil, recordKey(7), record{position: position{7, 1}, data: []byte("data")})
	f.Add(recordKey(7), value)
	f.Add(recordKey(8), value)
	f.Add([]byte("l"), []byte{})
	f.Fuzz(func(t *testing.T, key, value []byte) {
		r, err := decodeRecord(key, value)
		if err != nil {
			if !errors.Is(err, diskerr.ErrCorrupt) {
				t.Fatalf("error = %v, want ErrCorrupt", err)
			}
			return
		}
		if !bytes.Equal(recordKey(r.zxid), key) || !bytes.Equal(appendRecord(nil, key, r), value) {
			t.Fatalf("%+v is not what was read", r)
		}
	})
}

func FuzzMeta(f *testing.F) {
	f.Add(encodeZxid(1<<40 | 3))
	f.Add(encodeEpoch(7))
	f.Add(encodePosition(position{wire.MakeZxid(1, 2), 3}))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, v []byte) {
		z, zerr := decodeZxid(v)
		e, eerr := decodeEpoch(v)
		p, perr := decodePosition(v)
		for _, c := range []struct {
			size int
			err  error
			back []byte
		}{{8, zerr, encodeZxid(z)}, {4, eerr, encodeEpoch(e)}, {16, perr, encodePosition(p)}} {
			if v != nil && (c.err == nil) != (len(v) == c.size) {
				t.Fatalf("decoding %d bytes as a value of %d bytes = %v, want an error exactly if the sizes differ", len(v), c.size, c.err)
			}
			if v != nil && c.err == nil && !bytes.Equal(c.back, v) {
				t.Fatalf("%x decodes without an error, but encodes as %x", v, c.back)
			}
		}
	})
}

// walkAll returns the complete records of a journal, and how the journal ends.
func walkAll(b []byte) (records [][]byte, e ldb.JournalTail, err error) {
	var open []byte
	e, err = ldb.WalkJournal(bytes.NewReader(b), func(c ldb.JournalFragment) error {
		open = append(open, c.Payload...)
		if c.IsLast() {
			records = append(records, open)
			open = nil
		}
		return nil
	}, func(payload []byte) bool { return true })
	return records, e, err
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

func FuzzEpochs(f *testing.F) {
	f.Add(append(encodeZxid(7), encodeZxid(9)...))
	f.Add(bytes.Repeat(encodeZxid(3), 5))
	f.Fuzz(func(t *testing.T, v []byte) {
		from, to, ended, err := decodeEpochs(v)
		switch {
		case err != nil && !errors.Is(err, diskerr.ErrCorrupt):
			t.Fatal(err)
		case err == nil && (len(v) != 8*(2+len(ended)) || !bytes.HasPrefix(v, append(encodeZxid(from), encodeZxid(to)...))):
			t.Fatalf("%x decodes as %v, %v, %v, which does not match those bytes", v, from, to, ended)
		}
	})
}

func FuzzSegments(f *testing.F) {
	all := segments{next: 9, list: []segment{{}, {number: 2, predecessor: position{5, 1}}, {number: 8, predecessor: position{7, 3}}}}
	f.Add(encodeSegments(all))
	f.Add(encodeSegments(segments{next: 1, list: []segment{{}}}))
	f.Add([]byte{0, 0, 0, 1, 0})
	f.Fuzz(func(t *testing.T, v []byte) {
		s, err := decodeSegments(v, nil)
		if err != nil {
			if !errors.Is(err, diskerr.ErrCorrupt) {
				t.Fatal(err)
			}
			return
		}
		if v != nil && !bytes.Equal(encodeSegments(s), v) {
			t.Fatalf("%x decodes as %+v, which encodes differently", v, s)
		}
	})
}

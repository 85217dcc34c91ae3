package ldb

import (
	"bytes"
	"math/rand"
	"testing"

	"github.com/syndtr/goleveldb/leveldb/journal"
)

// TestJournalEncoder_WritesWhatLevelDBWrites compares whole journals. Half of the records end near a block's end.
func TestJournalEncoder_WritesWhatLevelDBWrites(t *testing.T) {
	rnd := rand.New(rand.NewSource(1))
	noise := make([]byte, 5*BlockSize)
	rnd.Read(noise)
	var want bytes.Buffer
	var got, buffer []byte
	leveldb := journal.NewWriter(&want)
	for i := range 300 {
		size := rnd.Intn(3 * BlockSize)
		if i%2 == 0 {
			blocks := rnd.Intn(3)
			size = max(0, BlockSize-len(got)%BlockSize-FragmentHeaderSize+blocks*(BlockSize-FragmentHeaderSize)+2-rnd.Intn(12))
		}
		record := noise[i : i+size]
		w, err := leveldb.Next()
		if err == nil {
			_, err = w.Write(record)
		}
		if err == nil {
			err = leveldb.Flush()
		}
		if err != nil {
			t.Fatal(err)
		}
		from := len(got)
		e := BeginJournalRecord(buffer, int64(from), size)
		cut := rnd.Intn(size + 1)
		e.Append(record[:cut])
		if i%3 == 0 {
			if err := e.Flush(func(part []byte) error { got = append(got, part...); return nil }); err != nil {
				t.Fatal(err)
			}
		}
		e.Append(record[cut:])
		buffer = e.End()
		got = append(got, buffer...)
		if !bytes.Equal(got[from:], want.Bytes()[from:]) {
			t.Fatalf("a record of %d bytes at offset %d differs from LevelDB's", size, from)
		}
	}
}

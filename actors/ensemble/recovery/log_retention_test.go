package recovery

import (
	"errors"
	"testing"

	"troupe/persistence"
	"troupe/wire"
	"troupe/wire/schema"
)

// TestRetainingLog_PrefersSnapshotToFullLog: once there is a checkpoint, the log is not read from its start, because
// the snapshot is smaller.
func TestRetainingLog_PrefersSnapshotToFullLog(t *testing.T) {
	l, _, err := persistence.OpenLog(t.TempDir(), persistence.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if err := l.Append([]schema.Entry{{Zxid: 1}, {Zxid: 2}, {Zxid: 3}}, 3); err != nil {
		t.Fatal(err)
	}
	reads := func(p *RetainingLog, from wire.Zxid, n int) {
		t.Helper()
		if es, err := p.ReadEntries(from, 1<<20); len(es) != n || (n == 0) != errors.Is(err, persistence.ErrLogTrimmed) {
			t.Errorf("got %d records after zxid %s and error %v, want %d records, or ErrLogTrimmed for 0", len(es), from, err, n)
		}
	}
	p := NewRetainingLog(&Data{Store: persistence.StoreOf(nil, l)})
	reads(p, 1, 3)
	if err := p.Trim(1); err != nil { // simulates the first checkpoint
		t.Fatal(err)
	}
	reads(p, 1, 0)
	reads(p, 2, 2)
	reads(NewRetainingLog(&Data{Store: persistence.StoreOf(nil, l), CheckpointZxid: 2}), 1, 0)
}

// TestRetainingLog_AlwaysKeepsTheLatestRecords: however often checkpoints are written, a backup finds the records that it
// is missing, unless they are more than minRetainedLogBytes.
func TestRetainingLog_AlwaysKeepsTheLatestRecords(t *testing.T) {
	l, _, err := persistence.OpenLog(t.TempDir(), persistence.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	const recordBytes = 1 << 20
	const keep, most = minRetainedLogBytes / recordBytes, 2 * minRetainedLogBytes / recordBytes
	p, data := NewRetainingLog(&Data{Store: persistence.StoreOf(nil, l)}), make([]byte, recordBytes)
	for z := wire.Zxid(1); z <= most; z++ {
		if err := errors.Join(l.Append([]schema.Entry{{Zxid: z, Data: data}}, z), p.Trim(z)); err != nil {
			t.Fatal(err)
		}
		if got := z - l.TrimmedZxid(); got < min(z, keep) || got >= most {
			t.Fatalf("after %d records of 1 MiB the log has %d, want at least %d and less than %d", z, got, min(z, keep), most)
		}
	}
}

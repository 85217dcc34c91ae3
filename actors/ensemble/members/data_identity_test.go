package members

import (
	"testing"

	"troupe/actors/ensemble/logreplay"
	"troupe/persistence"
	"troupe/wire"
	"troupe/wire/schema"
)

// TestTrimmedLog_StillMatchesTheStandaloneDataItBeganWith: an ensemble was bootstrapped from a standalone server's
// data, and the link to that server predates the bootstrap. The link stays up after that data is trimmed from the log.
// Other standalone data is unrelated.
func TestTrimmedLog_StillMatchesTheStandaloneDataItBeganWith(t *testing.T) {
	l, _, err := persistence.OpenLog(t.TempDir(), persistence.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	alone, later := wire.MakeZxid(0, 2), wire.MakeZxid(1, 2)
	var all []schema.Entry
	for _, z := range []wire.Zxid{alone - 1, alone, later - 1, later} {
		all = append(all, schema.Entry{Zxid: z, Data: []byte{0}})
	}
	if err := l.Append(all, later); err != nil {
		t.Fatal(err)
	}
	d := &dataIdentity{data: &logreplay.Data{Store: persistence.StoreOf(nil, l)}}
	if !d.mayIncludeStandaloneLog(alone) || d.mayIncludeStandaloneLog(alone+1) {
		t.Error("an untrimmed log must include exactly the standalone data that it began with")
	}
	if err := l.Trim(later); err != nil {
		t.Fatal(err)
	}
	if l.TrimmedZxid() != later-1 || !d.mayIncludeStandaloneLog(alone) {
		t.Errorf("after trimming up to %v, the log must still include the standalone data that it began with", l.TrimmedZxid())
	}
}

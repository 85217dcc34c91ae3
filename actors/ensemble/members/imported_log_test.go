package members

import (
	"testing"

	"troupe/actors/config"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestImportedLog_KnowsOnlyItsLastTransactionWithoutTheFiles(t *testing.T) {
	cfg := config.Default()
	cfg.DataDir = t.TempDir()
	l := importedLog{o: Options{Config: &cfg}, summary: peermsg.ImportedLog{LastZxid: 5, LastTxnHash: 77}}
	for zxid, want := range map[wire.Zxid]uint64{4: 0, 5: 77, 6: 0} {
		if got := l.txnHash(zxid); got != want {
			t.Errorf("the hash of %v is %d, want %d", zxid, got, want)
		}
	}
}

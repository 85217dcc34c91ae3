package persistence

import (
	"errors"
	"strings"
	"testing"

	"troupe/persistence/faultfs"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/disktest"
	"troupe/wire/schema"
)

func TestOpen_RefusesLockedDirectory(t *testing.T) {
	disks(t, func(t *testing.T, dir string, o Options) {
		l, _ := mustOpenLog(t, dir, o)
		_, _, err := OpenLog(dir, o)
		if !errors.Is(err, diskerr.ErrInUse) || !strings.Contains(err.Error(), "data directory "+dir+" is in use by another process") {
			t.Errorf("opened twice: %v; want an ErrInUse that names the directory", err)
		}
		disktest.MustAppend(t, l, []schema.Entry{{Zxid: 1}}, 0)
		l.Close()
		l, _ = mustOpenLog(t, dir, o)
		if l.LastZxid() != 1 {
			t.Errorf("last zxid = %s, want 0x1", l.LastZxid())
		}
	})
}

// The test simulates a power loss at each disk operation of a first start. The next start must succeed.
func TestOpen_SurvivesPowerLossDuringFirstStart(t *testing.T) {
	for k := 1; ; k++ {
		disk := faultfs.New(int64(k), nil)
		disk.CrashAtNthOp(k)
		l, _, err := OpenLog("log", Options{Open: disk.Open, writeBuffer: disktest.SmallWriteBuffer})
		if err == nil {
			l.Close()
			if k < 10 {
				t.Fatalf("the first start took %d disk operations, want at least 10 crash points", k)
			}
			return
		}
		left, err := disk.AfterPowerLoss()
		if err != nil {
			t.Fatal(err)
		}
		l, _ = mustOpenLog(t, "log", Options{Open: left.Open, writeBuffer: disktest.SmallWriteBuffer})
		disktest.MustAppend(t, l, []schema.Entry{{Zxid: 1}}, 0)
		l.Close()
	}
}

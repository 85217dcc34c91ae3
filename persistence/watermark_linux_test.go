package persistence

import (
	"errors"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"troupe/persistence/internal/diskerr"
)

func TestWatermark_DetectsTruncationOfCopiedLog(t *testing.T) {
	m := newMarked(t, false)
	to := m.copyWithOlderJournal(time.Now().Add(time.Hour))
	var x unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, to, 0, unix.STATX_BTIME, &x) != nil || x.Mask&unix.STATX_BTIME == 0 {
		t.Skip("the file system has no birth times")
	}
	for range 2 {
		if _, _, _, err := Open(to, "", m.o); !errors.Is(err, diskerr.ErrDamaged) {
			t.Fatalf("Open = %v, want damage", err)
		}
	}
}

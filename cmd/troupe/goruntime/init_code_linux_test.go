package goruntime

import (
	"fmt"
	"testing"
)

func TestUnmapInitCode_ShrinksTheResidentCode(t *testing.T) {
	before, err := readCodeMapping()
	if err != nil {
		t.Fatal(err)
	}
	if err := unmapInitCode(); err != nil {
		t.Fatal(err)
	}
	after, err := readCodeMapping()
	if err != nil || after.residentKiB >= before.residentKiB {
		t.Errorf("%d KiB of code are resident, %v; want less than the earlier %d KiB", after.residentKiB, err, before.residentKiB)
	}
}

func TestFindMapping_ReportsPagesThatTheFileCannotBringBack(t *testing.T) {
	const entry = "%s r-xp 00000000 fe:00 1 /troupe\nRss:  8 kB\nAnonymous:  %d kB\nSwap:  %d kB\n"
	for _, c := range []struct {
		anonymous, swap int
		want            bool
	}{{want: false}, {anonymous: 4, want: true}, {swap: 4, want: true}} {
		smaps := fmt.Sprintf(entry, "1000-2000", 4, 4) + fmt.Sprintf(entry, "2000-4000", c.anonymous, c.swap) + fmt.Sprintf(entry, "4000-5000", 4, 4)
		want := mapping{start: 0x2000, end: 0x4000, residentKiB: 8, isModified: c.want}
		if got, err := findMapping(smaps, 0x2000); got != want || err != nil {
			t.Errorf("%+v: got %+v, %v; want %+v", c, got, err, want)
		}
		if got, err := findMapping(smaps, 0x5000); err == nil {
			t.Errorf("got %+v for an address that is not mapped, want an error", got)
		}
	}
}

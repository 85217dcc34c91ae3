package faultfs

import (
	"slices"
	"testing"
)

// A journal's record may begin in the preallocated zeros, and end beyond them.
func TestUnsyncedSectors_WriteAcrossTheSyncedLengthTearsNoSector(t *testing.T) {
	f := &file{syncedLength: sectorSize + 100, length: 2*sectorSize + 50, dirty: []byteRange{{10, sectorSize + 100}}}
	want := []byteRange{{10, sectorSize}, {sectorSize, 2 * sectorSize}, {2 * sectorSize, 2*sectorSize + 50}}
	if got := f.unsyncedSectors(); !slices.Equal(got, want) {
		t.Errorf("sectors = %v, want %v", got, want)
	}
}

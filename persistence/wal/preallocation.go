package wal

import (
	"cmp"

	"troupe/persistence/internal/ldb"
)

// Zeros ahead of the records make a sync cheaper (ldb/preallocate.go), but double the bytes that the disk has to write.
// That pays only for small records. So a segment is filled with zeros in advance only if the one before it had mostly
// small records. If small records come to a segment without zeros, its journal is extended in growing steps.
const (
	largeRecordBytes = 32 << 10
	// A journal is extended by extensionFactor times the bytes of the small records since the last large one, but by at
	// most maxExtensionBytes. So a few small records between large ones waste little.
	extensionFactor   = 4
	maxExtensionBytes = 1 << 20
)

// recordMix tracks the sizes of the records that are appended to a segment.
type recordMix struct {
	smallBytes, largeBytes int64
	smallSinceLarge        int64 // bytes of small records since the last large one
}

// add counts a batch of records for a segment that is full at the given size.
func (m *recordMix) add(records []record, segmentLimit int64) {
	large := min(largeRecordBytes, segmentLimit/16) // the segments of tests are tiny
	for i := range records {
		size := int64(records[i].size())
		if size >= large {
			m.largeBytes += size
			m.smallSinceLarge = 0
		} else {
			m.smallBytes += size
			m.smallSinceLarge += size
		}
	}
}

// mostlyLarge reports whether most bytes were in large records.
func (m *recordMix) mostlyLarge() bool { return m.largeBytes > m.smallBytes }

// extension returns how many zeros should follow a batch that ends beyond the journal's file.
func (m *recordMix) extension() int64 {
	return min(extensionFactor*m.smallSinceLarge, maxExtensionBytes)
}

// segmentLimit returns the size at which a segment that a journalWriter writes is full.
func segmentLimit(o ldb.Options) int64 { return cmp.Or(o.SegmentBytes, segmentBytes) }

// Package ldb wraps LevelDB for the log and the snapshot. It verifies a database before LevelDB may change it
// (inspect_journals.go), stops all writes after the first failure (storage.go), and reads LevelDB's journals, manifests and
// tables directly. Start reading at database.go.
//
// # Crash rules
//
// All writes are synced (with Options.NoSync, none is): LevelDB closes a journal without a sync, so unsynced writes
// between others could leave holes.
//
// New files' names are synced when the files are created, before anything in
// them is acknowledged; so are the directories that opening creates.
//
// The first write, sync, or creation of a file that fails stops all writes, for
// the database's background work too: ErrWriteFailed from then on, until it is
// opened again. The failed batch is then either completely present or absent. Opening
// rewrites the content of LevelDB's journals: after a failed sync, the page cache may show data that the disk lacks.
//
// Opening looks at the files before LevelDB may change them (inspect_journals.go):
//
//   - The zeros after the last record were written when the
//     journal was preallocated (preallocate.go). They are hidden from LevelDB.
//   - The last record is incomplete, or reads as zeros in a sector or more: what a
//     crash leaves of a write that was not acknowledged, since each is synced
//     before the next. It is dropped: TailTorn.
//   - The last write is complete but fails its checksum. It is dropped too, but
//     reported as TailCorrupt, since a crash cannot cause that.
//   - A later write after unreadable bytes, a journal with a bad tail and
//     another after it, writes that do not follow each other by LevelDB's
//     sequence numbers, a journal, table or manifest that is missing, a table of
//     another size: ErrDamaged, and the files stay as they are.
//   - Damage inside a table is found when it is read, by LevelDB's checksums.
//   - The files of a first start that a crash interrupted are removed, since nothing was
//     acknowledged yet.
package ldb

// Package wal is the write-ahead log: records by zxid, the epochs and the cluster id. Servers open it with
// persistence.Open. Start reading at log.go.
//
// # Segments
//
// The first records of a log are in its base database. Later ones are in segments, each
// a LevelDB database too. A new segment begins when the newest has 32 MiB. The
// newest is written as LevelDB would write it, but without running LevelDB
// (journal_writer.go): records go only to the segment's journal, once, and are not kept
// in memory. Zeros may follow them, unless the records are large (preallocation.go).
// The next start continues that journal (journal_resume.go). If a crash has
// torn its end, or records were removed from it, LevelDB writes the segment instead, up
// to 4 MiB, which is less than it keeps in memory before it makes a table. The base
// database is also full at 4 MiB. A full segment is closed, and only opened to be read,
// which changes none of its files (segment_store.go). Trim removes whole segments and rewrites
// nothing, but it must delete the records in the log's base database one by one.
//
// # Formats 1 and 2
//
// All integers are big endian; u32 and u64 have 4 and 8 bytes. Keys sort as bytes. Under the keys and values lies
// LevelDB's own format, uncompressed. The keys:
//
//	'l' zxid(u64)      a record: crc(u32) prev(u64) committed(u64) index(u64) data
//	                   crc        CRC-32C over zxid and the value after the crc
//	                   prev       zxid of the record before it, 0 for the first ever
//	                   committed  last zxid known committed when this was written
//	                   index      1 for the first record ever, then one more each
//	"mformat"          'l' format(u32)
//	"mlow"             zxid(u64) index(u64) of the last record trimmed; none: nothing was
//	"mcommitted"       zxid(u64); the last zxid known committed is the largest of this,
//	                   the last record's, and the high watermark's (watermark.go)
//	"macceptedEpoch"   epoch(u32)
//	"mcurrentEpoch"    epoch(u32)
//	"mensembleId"      its bytes
//	"msegments"        next(u32), then number(u32) low zxid(u64) low index(u64) of each
//	                   segment, in order; low is the last record before it
//	"mepochs"          from(u64) to(u64), then zxids (u64 each) of the records between them
//	                   that end an epoch, which elections need (log_epochs.go). It may
//	                   be missing
//	"msince"           milliseconds since 1970 (u64) of the first start that timed
//	                   containers which never had a child
//	"mvouches"         01: not intact, 02: intact; none: intact if it has records, see
//	                   Log.IsIntact on a standalone server
//	"mhistory"         first epoch(u32) number(u64) of each entry of the epoch history, in order
//	                   (log_history.go)
//	"mruns"            first zxid(u64) id(u64) of each run of a standalone server, in order
//	                   (log_history.go)
//	"madopted"         01 or 02 (create.go): the data were imported, and no
//	                   epoch was entered since
//	"mpair"            a random id that the snapshot has too
//	"memptied"         01: a repair has discarded the server's data, so the server must
//	                   not bootstrap an ensemble
//
// Records with zxids up to low are gone. The first record's prev and index
// continue low, and those of each other record continue the one before. Zxids may
// have gaps (between epochs they do), so prev is needed to notice a missing record.
// The meta keys sort after the records because a table with both would otherwise
// overlap the whole log. The last committed zxid is in the record, not in a key of
// its own, for the same reason: LevelDB moves tables that contain only new records
// down its levels without rewriting them.
//
// Commit 838eb4d has formats 1 and 2. With the first segment, the format of the log becomes 2, since an older version
// would miss the records in it. A segment has records and a format of 1, and no
// other keys. Each begins where the one before it ends, so that a missing one is
// noticed. A segment is created, then listed in "msegments", then written to. The next
// opening removes directories of segments that are not listed. Numbers are not used
// twice.
//
// The log after a received snapshot begins with low at the snapshot's zxid, with index
// 0. The file 000000.tmp in a log's directory says that acknowledged records may be
// missing, until the metadata say so (log_integrity.go).
//
// A log in a backup is a sequence of records, each with its own header (backup_log.go). Backups have such logs since
// commit 33d0d4a; package backup in cmd/troupe keeps a sample.
//
// # Crash rules
//
// One Append is one LevelDB batch, one journal record and one sync: after a crash it is complete or absent, and
// it is present if it was acknowledged. The same holds for a Set method, an EnterEpoch, a step of Trim (which moves low
// in the same batch), and a TruncateAfter within a segment. TruncateAfter removes whole segments from the last to the
// first, and a crash may leave some.
//
// Package ldb describes what opening checks. In addition:
//
//   - After a torn or corrupt tail, the chain of all remaining records is checked. Otherwise Scan finds lost or
//     exchanged records by the chain.
//   - The last batch of the newest segment is written again: after a failed sync, the page cache may show data that
//     the disk lacks.
//   - Of a full segment, only the names and sizes of the files are checked. The rest is
//     checked when it is read. A crash cannot have cut a full segment, so it is damaged
//     if it has a bad tail, or does not end where the next segment begins.
//
// A log that has lost its last synced writes looks valid. OpenWithWatermark detects the loss by the high watermark
// (watermark.go), and CheckSnapshotZxid if the snapshot is ahead of the log: both return ErrDamaged. Otherwise only
// the other members can detect it. So a log that had TailCorrupt, or was created empty, does not count as intact until
// its server has entered an epoch. A standalone server has no other members, and needs an operator's repair instead.
package wal

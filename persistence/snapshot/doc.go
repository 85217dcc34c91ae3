// Package snapshot stores the tree and the session table as of one zxid. Checkpoints update a snapshot incrementally,
// Load reads it at a start, and Export and Receiver transfer it to another member in chunks (chunk.go). Servers open
// it with persistence.Open.
//
// # Formats 1 to 4
//
// All integers are big endian; u32 and u64 have 4 and 8 bytes. Keys sort as bytes. Under the keys and values lies
// LevelDB's own format, compressed with Snappy. The keys:
//
//	'n' path           a znode's value; a path is longer than its parent's, which is
//	                   its prefix, so parents sort, and load, before their children
//	's' id(u64)        a session's value; id is the signed number's two's complement
//	"mformat"          's' format(u32)
//	"mapplied"         zxid(u64) digest(u64)
//	"meval"            the cluster version (u8) of the record at that zxid; none: 1
//	"mpair"            a random id that the log has too
//
// With a record of cluster version 2 or later, the format becomes 3 (since commit a472d00), because an older release
// would apply later records by other rules than the ensemble. From cluster version 7 on it is 4: commit a337e7b8 and
// before do not compare "meval" with their own version.
//
// The subdirectories checkpoint.<zxid in hex> have earlier states (kept_checkpoint.go). They need no format of their own,
// because LevelDB ignores them.
//
// # Crash rules
//
// A Commit is one LevelDB transaction: synced tables, and one record in the manifest
// that names them all. It is not in a journal. So a snapshot in use must be written by
// transactions only: when LevelDB makes a table of a journal, it stores an older
// sequence number, and the next start would ignore transactions committed since.
//
// Receiver and Fill write one transaction for each table, and a last one with the zxid. A partly written snapshot is
// never used: it is not the active generation, so the next start deletes it.
package snapshot

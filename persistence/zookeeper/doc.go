// Package zookeeper reads and writes the files of Apache ZooKeeper servers of versions 3.4 to 3.10: snapshots,
// transaction logs and epochs. It also reads what the leader of a running ensemble sends to a server that follows it
// (learner_stream.go). It does not use Troupe's own files. Start reading at load.go. In replay.go, transactions
// are applied to a tree; in write.go, a snapshot is written.
//
// The caller of Load provides the tree to fill (Tree). Apart from that tree, one znode or transaction at a time is
// in memory. Load changes no file.
//
// # Files
//
// In dataDir/version-2 there are snapshot.<zxid>, also with .gz or .snappy, and the text files acceptedEpoch and
// currentEpoch; log.<first zxid> lies there, or in dataLogDir/version-2. Zxids are hexadecimal. Numbers are big
// endian, and a string or buffer is an int, its length, and its bytes.
//
// A snapshot:
//
//	"ZKSN", int 2, long -1
//	int count; for each session: long id, int timeout in milliseconds
//	int count; for each list of ACLs: long number, list       (-1 is world:anyone:31, and not listed)
//	for each znode, parents first: string path ("" is the root), buffer data, long ACL, long czxid, mzxid, ctime,
//	    mtime, int version, cversion, aversion, long ephemeralOwner, pzxid
//	string "/"
//	seal: long Adler-32 of all bytes before it, string "/"
//	since 3.6: long zxid, int 2, long digest of the tree there; seal
//	since 3.9: long zxid; seal
//
// The stored cversion counts the children ever created, and numbers sequential znodes. The cversion that clients see
// also counts deletions. Either of the last two parts may be missing.
//
// A log:
//
//	"ZKLG", int 2, long 0
//	for each transaction: long Adler-32 of the buffer, buffer, byte 'B'
//	zeros, of which a server writes 64 MiB ahead
//
// A transaction is long session, int cxid, long zxid, long time, int type, and the fields of that type (txn.go). Since
// 3.6, most are followed by int 2, long digest of the whole tree after the transaction.
//
// # Which files are accepted
//
// A server writes a snapshot while it executes transactions, so the snapshot may contain effects of transactions that are
// later than its name says. Replaying the logs from the zxid in the name on brings the tree to the server's last state.
// Load takes the newest snapshot with valid checksums. The logged transactions must have no gap. A log may end with
// an incomplete transaction, which is ignored: no client was told that it succeeded. Any other damage is reported as a
// FileError, with the file, the offset, and what an operator can do.
package zookeeper

// Package backup copies the data of a running ensemble to a directory or an S3 bucket (TakeBackup, Scheduler), and reads such a backup:
// to make a server's data directory (Restore), to restore a subtree (ExtractSubtree), or to check it (ListRanges, Verify).
//
// A backup has these files:
//
//	manifest.json               size, SHA-256, zxids and data digest of each file that belongs to the backup
//	version-2/snapshot.<zxid>   all data, as a snapshot of Apache ZooKeeper
//	transactions/after.<zxid>   the log after that zxid, up to the zxid in the next file's name
//
// The first TakeBackup copies a snapshot, and each later one adds the log since the last. If the servers no longer have that log,
// it copies another snapshot. A transaction can be restored if there is a snapshot before it, and the log between the
// two has no gap.
//
// A file belongs to the backup once the manifest lists it, and the manifest is replaced last, atomically. So a TakeBackup that is
// killed leaves the backup as it was, and a later one removes its files. Restore, too, renames the new data directory only when
// all of it is on disk.
//
// Writers to a directory exclude each other with flock. Writers to a bucket compete: each uploads under names of its own
// (Manifest.uniqueName), and replaces the manifest only if it is still the one that the writer has read. Readers take no lock.
//
// Before TakeBackup adds a log, it checks that this log contains the last transaction of the backup, with the same time (TxnID). The
// log of another ensemble does not, nor does that of an ensemble that was restored to an earlier state.
//
// # Formats
//
// A manifest of format 1 has a single snapshot, whose "file", "bytes" and "sha256" are fields of the manifest itself. Format 2 has
// lists of snapshots and logs. In format 3, names may end in .<generation>-<random>: all files in a bucket, and merged logs.
// Releases up to a337e7b8 read formats 1 and 2. A log is a sequence of records as wal.AppendBackupRecord writes them, so logs are
// merged by concatenation.
package backup

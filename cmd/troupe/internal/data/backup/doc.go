// Package backup copies the data of a running ensemble to a directory or an S3 bucket (TakeBackup, Scheduler), and reads such a backup:
// to make a server's data directory (Restore), to restore a subtree (ExtractSubtree), or to check it (ListRanges, Verify).
//
// A backup has these files:
//
//	manifest.json               size, SHA-256, zxids and data digest of each file that belongs to the backup
//	manifest.copy.json          a recent manifest, for rebuildManifest
//	version-2/snapshot.<zxid>   all data, as a snapshot of Apache ZooKeeper
//	transactions/after.<zxid>   the log after that zxid, up to the zxid in the next file's name
//	timelines/<n>/...           the same files for each timeline but the first
//	backup.lock                 in a directory: the writer's lock
//	conditional-writes.probe    in a bucket: see s3.Bucket.CheckConditionalWrites
//
// The first TakeBackup copies a snapshot, and each later one adds the log since the last. If the servers no longer have that log,
// it copies another snapshot. A transaction can be restored if there is a snapshot before it, and the log between the
// two has no gap.
//
// # Time
//
// Every backup starts with a barrier: a transaction that a quorum commits, with the leader's timestamp. A log that ends with
// a committed transaction has every write acknowledged before that transaction's timestamp, so the times in a manifest are
// true whichever server has sent the log, and whatever the writer's clock says. A standalone server reports its clock instead.
// The writer's clock only delays retention, and tells a forward step of the leader's clock from a pause (ClockStep). A time
// near a step of over a minute restores nothing: TimeSearch lists the candidates. A smaller step is reported as an uncertainty.
//
// # Timelines
//
// A timeline is the backup of one linear history, and is a complete backup by itself, so writers of different timelines share
// nothing. An ensemble continues the timeline that has its cluster id, or whose last transaction is in its WAL with the same
// time (TxnID). Copies of a disk share a cluster id, and differ by their leaders' tenures or their logs. An ensemble that
// continues none gets a new timeline if it descends from one, by the ancestors that Restore has recorded on its disks or by
// a znode in common, and is refused otherwise (chooseTimeline).
//
// A restore takes the only timeline, or asks (selectTimeline). A subtree restore takes the one that its ensemble writes.
//
// # Writers
//
// A file belongs to the backup once the manifest lists it, and the manifest is replaced last, atomically. So a TakeBackup that is
// killed leaves the backup as it was, and a later one removes its files. Restore, too, renames the new data directory only when
// all of it is on disk.
//
// Writers to a directory exclude each other with flock. Writers to a bucket compete: each uploads under names of its own
// (Manifest.uniqueName), and replaces the manifest only if it is still the one that the writer has read. A snapshot or a merge
// would lose that race every time, so its writer publishes a Reservation first. Readers take no lock.
//
// # Formats
//
// A manifest of format 1 has a single snapshot, whose "file", "bytes" and "sha256" are fields of the manifest itself. Format 2 has
// lists of snapshots and logs. In format 3, names may end in .<generation>-<random>: all files in a bucket, and merged logs.
// Format 4 has no files, and a "state": its timeline is pending or has expired. Only formats 3 and 4 are written.
// testdata has a sample of each format.
//
// A log is a sequence of records as wal.AppendBackupRecord writes them, so logs are merged by concatenation.
package backup

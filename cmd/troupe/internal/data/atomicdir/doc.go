// Package atomicdir keeps a directory whose files all change at once. The layout is that of a Kubernetes ConfigMap volume:
//
//	app.conf -> ..data/app.conf    a link for each name at the top
//	..data   -> ..troupe/7kq2m4xa  the one link that a change replaces
//	..troupe/7kq2m4xa/             a generation: the files of one state
//	..troupe/7kq2m4xa.files        its record: the paths that were written there
//	..troupe/lock
//
// The directory itself is never replaced. So it can be a mount point, a working directory or the source of a bind mount, its
// parent need not be writable, and a change needs only rename(2). Exchanging two directories would look plainer to find(1) and
// diff(1), but NFS cannot do it, and a container would keep the old directory without a sign.
//
// A link at the top is made before the change that adds its file, and removed after the change that deletes it. In between
// it dangles, so that opening a path always gives the result of one state.
//
// # Ownership
//
// A path is recorded before it is written, and only recorded paths are ever removed, one by one. Any other file is foreign,
// and stops all changes: it would disappear from view with its generation. A link at the top is its own record.
//
// # Generations
//
// Unchanged files are hard links to those of the previous generation, and keep their inodes and times. A retired generation
// stays intact for readerGrace, for readers that are inside it, and is then removed. Linking a large tree would take seconds,
// so such a tree has a spare generation, to which only the differences are applied. The spare gets a new name each time:
// whoever sees the same ..data before and after reading has read one state.
package atomicdir

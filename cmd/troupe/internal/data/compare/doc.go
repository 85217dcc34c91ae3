// Package compare finds the differences between two trees. Each comes from running servers, a backup, or the data directory of a
// stopped server, which may be an Apache ZooKeeper. Both are read at once, in the same order, so a running server's tree is
// never held in memory.
package compare

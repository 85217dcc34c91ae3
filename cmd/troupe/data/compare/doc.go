// Package compare finds the differences between two trees. ReadTree gets a tree from running servers, or from the
// data directory of a stopped server, which may be an Apache ZooKeeper. DiffTrees compares two of them.
package compare

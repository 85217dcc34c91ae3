// Package version has Troupe's version, and the ZooKeeper version that Troupe reports to clients. The commit and its
// time come from Go's build information.
package version

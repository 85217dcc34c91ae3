// Package version has Troupe's version, and the ZooKeeperVersion version that it reports to clients. The commit and its time
// come from Go's build information.
package version

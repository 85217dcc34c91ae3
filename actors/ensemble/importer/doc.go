// Package importer imports Apache ZooKeeper's data files into an empty server. It finds the files, which package
// persistence/zookeeper reads, rebuilds the tree and the sessions, and stores them atomically as a checkpoint before
// the server starts. The original files are not changed, so the migration can be rolled back. It also exports a tree in
// ZooKeeper's format, and installs restored backups.
//
// Each member imports its own data, with its last zxid and its epochs. The following election selects the newest data.
package importer

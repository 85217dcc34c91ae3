// Package migration groups the move from Apache ZooKeeper or ClickHouse Keeper to Troupe.
//
//	inplace       prepares the migration on ZooKeeper's own machines
//	retire        ends a migration, after which ZooKeeper cannot return
//	zkprocess     finds a running ZooKeeper server
//	zkpackage     finds the paths that a server needs, but ZooKeeper's package controls
//	keepercopy    copies a Keeper's tree, for 'troupe migrate'
package migration

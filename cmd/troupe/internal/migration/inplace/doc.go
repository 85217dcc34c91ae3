// Package inplace migrates an Apache ZooKeeper ensemble on its own machines, live or offline. Both methods derive Troupe's
// zoo.cfg from ZooKeeper's, and record beside it which ZooKeeper they replace. Undo reverts either. Nothing here starts or
// stops a server that serves.
//
// For a live migration, Prepare derives two configurations from the running server: ZooKeeper's, with its client port on
// loopback, and Troupe's, with the former client ports. Survey says which machine is next. The cutover is that of package
// apache. The files are changed in such an order that Troupe never starts at boot while ZooKeeper's file has the client ports.
//
// For an offline migration, PrepareOffline copies a stopped server's files, which Troupe imports at its first start. Its dry
// run records the JVM flags of the running server. CheckStart keeps Troupe from starting on a copy that is incomplete or stale.
//
// Root touches the files in Troupe's data directories only with the permissions of the server's user, who controls them.
package inplace

// Package inplace migrates a running Apache ZooKeeper ensemble on its own machines.
//
// On each machine, Prepare derives two configurations from the running server: ZooKeeper's, with its client port on
// loopback, and Troupe's, with the former client ports. Survey says which machine is next, and Undo restores the files.
// None of them starts or stops a server. The cutover is that of package apache.
//
// The files are changed in such an order that Troupe never starts at boot while ZooKeeper's file has the client ports.
package inplace

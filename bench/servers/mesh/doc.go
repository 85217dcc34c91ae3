// Package mesh lays out an ensemble of package servers: each server may have lines of zoo.cfg and a number of its own.
// If Spec.Partitionable is set, the path from any server to any other can be cut, in one direction or both.
//
// Cuts do not need root's rights. In the zoo.cfg of each server, the addresses of the others are those of
// proxies in this process, one for each ordered pair of servers. A gate holds back what goes in one direction
// while it is closed, the ends of connections included, and lets it pass later, as TCP sends lost packets
// again.
//
//	server.1 -> link 1>2 -> gate 1>2 -> server.2
//	         <-          <- gate 2>1 <-
//
// With a LAN (package lan) each server is a host of its own instead, and packets on a cut path are lost.
package mesh

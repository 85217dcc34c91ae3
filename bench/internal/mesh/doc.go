// Package mesh builds on package servers to run an ensemble in which each server may have its own zoo.cfg lines and
// server id. If Spec.Partitionable is set, any server can be partitioned from any other, in one direction or both.
//
// Partitions do not need root privileges. In the zoo.cfg of each server, the addresses of the others are those of
// proxies in this process, one for each ordered pair of servers. Each direction has a gate. A closed gate holds back
// all traffic, including the closing of connections, and delivers it when it opens, as TCP retransmits lost packets.
//
//	server.1 -> link 1>2 -> gate 1>2 -> server.2
//	         <-          <- gate 2>1 <-
//
// With a LAN (package lan) each server is a host of its own instead, and a partition drops packets.
package mesh

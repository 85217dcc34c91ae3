// Package ensemble is the layer that replicates writes across servers.
//
// It takes writes from sessions, and passes them to the data layer once a quorum has them on disk. A replica is rebuilt
// from disk when one of its actors fails. Its peer actor runs elections, and then leads or follows. The protocol's
// state machines are in the directory cluster, and the connections between servers in packages quorumport, link and
// peerrpc. The peer, its roles and the links are in actors/internal/ensemble.
package ensemble

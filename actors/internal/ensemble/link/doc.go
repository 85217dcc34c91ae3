// Package link carries peer traffic over Proto.Actor's remote, which delivers a message at most once and does not
// report losses. A link adds the guarantee that Zab expects of TCP.
//
// Invariant: a link is either up, and delivers every message in order, or down, and both servers learn of that.
//
// Package quorumport makes the connections, and package peerrpc has the requests that need no link.
//
// A Network is one server's end of all links. It consists of the remote, a guard that admits only frames from
// authenticated peers, the actor quorum that receives these frames, and a dialer that can close each stream. A Link is
// the actor for one peer: it performs the handshake, detects failures by heartbeats, and opens and closes the sender.
// The sender writes to the outbound stream without going through the Link's mailbox:
//
//	owner --role.Send--> sender --frames--> remote ... guard --> quorum --Deliver--> owner
//	Link  --heartbeat, goodbye--> remote ... guard --> quorum --gotHeartbeat, broken--> Link
//	Link  --hello--> remote ... guard --helloReceived--> Link
//
// There is one stream in each direction. A Hello on each identifies the sender, and carries a nonce for that direction
// and an echo of the peer's nonce. A server that receives its own nonce back knows that both directions work, and its
// link is up. All later frames carry the nonce and a sequence number. A gap in the sequence, a wrong nonce, the end of
// a stream, or silence in either direction for PeerTimeout takes the link down: both streams are closed, and the
// handshake starts again. While the server hears no quorum, silence takes longer to do that: see package silence.
//
// Without a quorum secret or certificates, a stream from an unlisted address must be confirmed before it is accepted:
// see verify_source_address.go.
//
// Below the remote, a stream is packets on plain TCP or TLS (connect.go, tcp_transport.go, packet.go). A link's two streams
// are merged onto one connection. If that delivers nothing, they continue on a new one, and the link stays up (reconnect.go).
// They do the same when a secret or a certificate changes (reopen.go).
//
// A large message is sent and retained by reference (large_messages.go).
//
// A link measures its backlog (package backlog). While it has one, the messages on which session leases depend also travel on a
// side connection (bypass.go).
//
// Backpressure: a server reads a stream only as fast as the actor quorum handles its frames. A sender never blocks: what
// the socket does not take is queued. The owner bounds the messages in flight, and with that the queue.
package link

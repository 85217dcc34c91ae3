// Package responder answers the connections of one server from its replica of the
// tree. It is plain code without actors or I/O. Package tree drives it, and so does the
// simulator.
//
// It guarantees the order that clients see:
//
//   - Records are applied in zxid order.
//   - A connection's requests are answered in the order in which it sent them. Writes and
//     syncs go to the leader, and come back as records and as AwaitZxid. Each read says how
//     many of them it follows. It is answered right after the last of these, before the next
//     record. A connection sends a read here before it sends any later write to the leader,
//     so a read never arrives after a write that follows it.
//   - A watch event is sent before any reply that shows the change.
package responder

// Package responder applies committed records to one server's replica of the tree, and produces the replies and watch
// events for that server's connections. It uses no actors or I/O, so both package tree and the simulator can drive it.
//
// It guarantees the order that clients see:
//
//   - Records are applied in zxid order.
//   - A connection's requests are answered in the order in which it sent them. Writes and syncs go to the leader, and
//     come back as records and as AwaitZxid messages. Each read carries the number of writes and syncs that precede
//     it, and is answered right after the last of them, before the next record. A connection sends a read here before
//     it sends any later write to the leader, so a read never arrives after a write that follows it.
//   - A watch event is sent before any reply that shows the change.
package responder

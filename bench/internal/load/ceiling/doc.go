// Package ceiling is a no-op server of the ZooKeeper client protocol, the baseline of the benchmarks. It accepts the
// real handshake and frames, and sends replies of realistic size, but has no tree or sessions. Reads are answered at
// once, and writes after a group commit to a file. Its throughput is the upper bound for any server with this load
// generator, machine and disk.
//
// Each connection has one goroutine, which reads all available frames, appends the writes to the journal, and sends all
// replies in one write.
//
// Data watches are supported, to show the minimum cost of a notification: once a write to a watched path is synced, the
// event is written to each watcher's socket, and then the write is answered.
//
// The baseline for an ensemble is one such server that all clients use, plus peer processes that replicate its journal
// (ServePeer). A batch is sent to all peers while it is synced locally, and is answered once a majority has synced it.
// Nothing is forwarded, ordered or applied.
package ceiling

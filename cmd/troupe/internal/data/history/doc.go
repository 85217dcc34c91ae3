// Package history finds the requests that changed a path, in a server's data directory or a backup: when, by whom, and
// with what result.
//
// The WAL holds requests, not their results. ReadDataDir recomputes the results by replaying the requests on the last
// checkpoint. For requests from before that checkpoint, results can only be inferred from the checkpoint's znodes
// (infer_results.go), unless the WAL reaches back to the first request and is replayed on an empty tree.
//
// The command runs beside a server, often during an incident, so it replays on a compactTree.
//
// ExtractSubtree uses the same files to undo a deletion. It is exact for restore points that can be replayed. For earlier
// ones it returns only the znodes that the checkpoint proves, and lists the others (early_requests.go).
//
// The server may be running: package persistence/unlocked reads its files without a lock.
package history

// Package history finds the requests that changed a path, in a server's data directory or a backup: when, by whom, and
// with what result.
//
// The WAL holds requests, not their results. ReadDataDir recomputes the results by replaying the requests on the server's
// oldest checkpoint, or on an empty tree if the WAL reaches back to the first request. Requests from before that
// checkpoint are listed without results.
//
// ExtractSubtree replays the same files for a restore: of a subtree, or of the znodes that one change has touched.
//
// The commands run beside a server, often during an incident, so they replay on a compactTree. The server may be running:
// package persistence/unlocked reads its files without a lock.
package history

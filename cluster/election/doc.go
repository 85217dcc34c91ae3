// Package election implements ZooKeeper's fast leader election over a full mesh of connections. A server sends a
// notification to all others whenever one of these changes:
//   - its state: looking, following, leading or observing,
//   - its log position: current epoch, last logged zxid, and whether its log is intact,
//   - its vote.
//
// A looking server votes for the candidate with the highest epoch, then zxid, then server id, among those that it can
// reach and that can reach a quorum. The election ends when a quorum that includes the candidate votes for it. If other
// reachable voters still disagree, or if package origin awaits further links, it ends FinalizeWait later. A server that
// learns of an existing leader follows it.
//
// An election only nominates a leader. Safety comes from package zab, whose epochs ensure that there is one established
// leader at a time, and that it has every committed record.
//
// A server that may have lost acknowledged records (LostLog) votes like any other, but usually does not count towards a
// quorum. Package origin decides when it does, which candidates get no vote, and how long to wait for silent voters.
//
// A server restored from a backup is not electable while it can reach a candidate whose data is at least as recent and
// has been served to clients (StartElection.UnverifiedImport).
//
// A server with slow links or a slow disk is electable only if no other server can lead: see slow_server.go.
//
// Elector is a state machine: Step takes an Event and returns Effects. The package does no I/O, reads no clock and
// starts no goroutine.
package election

// Package origin decides the elections in which Zab's quorums prove nothing, because too few voters are members of an
// ensemble yet: a bootstrap, the growth of a standalone server, an import and a recovery.
//
// Of tells once where a server's data come from. View.Judge takes the origins that a server has seen, and the time that it
// has waited, and says whether a candidate may lead, whose vote counts, and why the server waits. The elector, Zab's
// discovery and the status all use that verdict. The rules are:
//
//   - A quorum of members elects as Zab does. So does a quorum of imports, which are the disks of another ensemble's members,
//     once it has waited for later files. The files of a standalone ZooKeeper are no such quorum, and wait as standalone data do.
//   - Empty voters that meet a client which has seen data wait for the silent voters without a limit.
//   - Any other candidate's log contains every log that a voter is known to have had. Package handshake links only
//     logs of which one contains the other, so the logs of linked servers can be compared by their ends.
//   - silentVoterPeriods says how long each kind of candidate waits for a voter of which nothing is known.
//   - An election that goes on without such a voter names it in Verdict.Absent, for a warning.
//
// Compare is the one comparison of two logs, and Log.Find is its one direction. The handshake, a recovery, the leader and the
// learner's gate before it discards records all use them.
//
// The package does no I/O and reads no clock.
package origin

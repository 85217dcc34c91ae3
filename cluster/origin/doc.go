// Package origin decides the elections in which Zab's quorums prove nothing, because too few voters are members of an
// ensemble yet: a bootstrap, the growth of a standalone server, an import and a recovery.
//
// Of tells once where a server's data come from. View.Judge takes the origins that a server has seen, and the time that it
// has waited, and says whether a candidate may lead, whose vote counts, and why the server waits. The elector, Zab's
// discovery and the status all use that verdict. The rules are:
//
//   - A quorum of members elects as Zab does. So does a quorum of imports, which are the disks of another ensemble's members,
//     once it has waited for later files. The files of a standalone ZooKeeper are no such quorum, and wait as standalone data do.
//   - Empty voters that meet a client which has seen data wait for the silent voters without a limit, and so do the
//     empty voters that are linked to them.
//   - Any other candidate's log contains every log that a voter is known to have had. Package handshake links only
//     logs of which one contains the other, so the logs of linked servers can be compared by their ends.
//   - silentVoterPeriods says how long each kind of candidate waits for a voter of which nothing is known.
//   - An election that goes on without such a voter names it in Verdict.Absent, for a warning.
//
// Compare is the one comparison of two logs, and Log.Find is its one direction. The handshake, a recovery, the leader and the
// learner's gate before it discards records all use them.
//
// The package does no I/O and reads no clock.
//
// # Who waits for whom
//
// With server.N lines, the servers wait for initLimit ticks, and up to ten times as long while the awaited quorum port is open,
// for:
//
//   - a voter that has never answered, if the best candidate has no data, standalone data, the files of a standalone ZooKeeper,
//     or only a part of that voter's log;
//   - a stopped clone whose log the standalone candidate contains;
//   - a silent voter beside a majority with the files of a ZooKeeper ensemble, unless ZooKeeper still listens at its election
//     port.
//
// A majority with a backup or the data of a live migration waits for nobody, nor does a member whose quorum consists of clones or
// of trustEmptyServers. All of these warn of the voter that they go on without. The warning survives restarts.
//
// The servers wait without a limit for:
//
//   - a voter that has shown other or later data, a clone that has run, and any log that is not known to be a part of a
//     standalone candidate's;
//   - an observer or a voter of weight 0 that has the only or the latest data;
//   - a server with data, if the candidate is empty after a recovery or a repair, or a peer has stored other voters, or too many
//     voters are empty;
//   - a voter that waits to import ZooKeeper's files again, and a voter whose zoo.cfg does not list the empty candidate;
//   - every voter, after a recovery, or if only a minority has a backup or ZooKeeper's files.
//
// A member with a quorum only by trustEmptyServers waits for a recovered server with later data while that server is reachable. A
// former standalone server first makes itself the only voter, once a majority has stored that, and then adds the others. If it is
// lost in between, the others need a recovery.
//
// # Limits of a comparison
//
// Each log names the last 64 runs of a standalone server that have written to it, so a clone can be told from other data after
// the log is trimmed. Records without a run can be compared only while the longer log still has them. A member that has missed
// more than 256 elections cannot be compared with the leader, and keeps a copy of its data.
//
// Copies of a standalone ZooKeeper's files are compared by the transaction logs in version-2, so the later copy must still have
// the last transaction of the earlier one. A copy that starts after the election is refused only if the leader has those logs, or
// if the copy is longer than the import. Otherwise it takes the leader's data, and its own remain in version-2. If only two
// self-managed servers have such files, the one with the higher zxid serves at once, and refuses the other if they differ.
package origin

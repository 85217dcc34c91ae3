// Package replay checks a server that was killed under load and started again. Unlike checks.CheckWrites, it predicts
// every reply and every field of every stat, also for requests that fail. In return, the requests must come from its
// request generator, and only a client's last requests may be unanswered.
//
// The load is several workers, each a session with pipelined creates, sets, deletes, multis and reads. Each writes in
// its own subtree, so the order of its requests determines every reply and the content of that subtree. Model computes
// both; it uses no code of the server except package wire.
//
// After a kill, a session has some acknowledged requests, followed by some unknown ones, whose replies are missing. The
// tree that is read after the restart must be the result of all acknowledged requests and of a prefix of the unknown
// ones, in order, with the acknowledged versions and zxids. Some writes go to znodes that all workers share: sequential
// znodes below one parent, and sets of one znode. They are recognized by their data, which is unique to each write.
// Sessions that were not closed must be resumable, with their ephemerals.
//
// The method Check takes each worker's history and the TreeSnapshot read after the restart. It returns the violations, and
// each worker's Model for the next round.
//
// Tests verify that Check accepts correct simulated rounds, and detects each of some forty injected errors.
package replay

// Package replay judges a server that was killed under load and started again. Unlike checks.CheckWrites it knows every reply and every
// field of every stat, also of requests that fail; in return the requests have to come from its Generator, and only a client's last
// ones may be without an answer.
//
// The load is several workers, each a session with pipelined creates, sets, deletes, multis and reads. Each writes in a part of
// the tree of its own, so the order of its requests determines every reply and the content of its part. State works these out; it
// is a small model that uses no code of the server except package wire.
//
// After a kill, a session has some acknowledged requests, followed by some unknown ones, whose replies are
// missing. The tree that is read after the restart must be the result of all acknowledged requests and of the
// first few unknown ones, in order, with the acknowledged versions and zxids. Some writes go to znodes that all
// workers share: sequential znodes below one parent, and sets of one znode. They are recognized by their data,
// which is different in each write. Sessions that were not closed must be resumable, with their ephemerals.
//
//	worker  -> History (its account)     \
//	                                      Round.Check -> violations, Model for the next round
//	restart -> TreeSnapshot (whole tree)  /
//
// The judge must accept simulated rounds without an error, and find each of some forty errors that tests put into them.
package replay

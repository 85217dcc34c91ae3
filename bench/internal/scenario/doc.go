// Package scenario measures what a steady load does not show: how soon the last of a
// thousand watchers gets an event, what ten thousand sessions cost, how long writes take
// while checkpoints are written. It starts the servers itself, troupe and Apache ZooKeeper,
// each as a process (package servers). The servers under test alternate, A B B A, with new servers for
// each run.
//
// A scenario is a function that gets servers which have just started and returns results. No test fails because of a
// timing. The table says which results meet the project's targets.
//
//	Options -> Run -> scenario -> Report -> WriteMarkdown, report.WriteJSON
package scenario

// Package load benchmarks ZooKeeper-protocol servers side by side: throughput, latency, CPU time per operation, memory
// per znode, and startup time.
//
// It starts each server as a process (package servers): troupe, Apache ZooKeeper, and a no-op baseline (package
// ceiling). This process generates the load, with wire/client. Targets are measured alternately (A B B A), and each
// result is the median of several runs, so that a temporary slowdown of the machine affects all targets alike.
//
// No test fails because of a timing.
//
//	Options -> Run -> Report -> WriteMarkdown, report.WriteJSON
//
// One run of a row: dataset -> scripts (one per session) -> loadgen.Measurement -> Sample.
package load

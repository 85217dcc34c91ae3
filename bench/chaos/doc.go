// Package chaos tests ensembles by injecting faults. It runs an ensemble of processes, loads it with sessions,
// injects the faults of a plan that a seed determines, and checks what the sessions have seen.
//
//	seed -> plan -> run -> ensemble (package mesh)
//	                 |        ^
//	                 '-> sessions (package history) -> record (package checks) -> report
//
// The plan and the checks do no I/O, so a check finds the same violations in a history that was saved. An
// operation with an unknown outcome may have been applied or not; both are right.
//
// With a command (application_*.go), the user's program runs beside those sessions, behind proxies that inject faults of
// their own. Its exit status or package service checks the program, and the sessions check the ensemble.
//
// Every workload's report becomes a document (document*.go), which is written as text and as HTML.
//
// The tool bench/cmd/chaos adds workloads and faults that only test Troupe itself, as an Extension.
//
// Most faults and all checks work with any server of the protocol, so Apache ZooKeeper can be tested, too.
package chaos

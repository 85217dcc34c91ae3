// Package sweep measures throughput for several ensemble sizes and shares of reads, as figure 5
// and table 1 of the ZooKeeper paper (Hunt et al., USENIX ATC 2010) do.
//
//	Options -> Run -> Report -> WriteMarkdown, WriteHTML, report.WriteJSON
//	ReadFiles -> Report
//
// Each ensemble size is one load.Run whose workloads are mixes of get and set: only ensembles of
// that size run, one of each target, and their runs take turns, A B B A. So the machine needs
// memory for one size only, and what else it does affects all targets alike.
package sweep

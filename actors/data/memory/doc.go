// Package memory reports how much memory this process may use, and how much is in use.
//
//	the process's limit   what the kernel allows: cgroups, ulimit, or the machine's memory
//	|- a reserve for what Go does not count: see reserve
//	'- Go's limit         set by SetGoMemoryLimit, or GOMEMLIMIT if lower: the collector works harder near it
//	   |- UsedBytes       the live heap, plus working memory for startup, a checkpoint or a snapshot transfer
//	   '- Headroom        what may still be added, up to RefusePercent percent
//
// RSS does not indicate memory pressure, because uncollected garbage lets it grow up to Go's limit.
package memory

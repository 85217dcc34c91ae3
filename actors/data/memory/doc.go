// Package memory reports how much memory this process may use, and how much is in use.
//
//	the process's limit   what the kernel allows: cgroups, ulimit, or the machine's memory
//	|- a reserve for what Go does not count: see reserve
//	'- Go's limit         set by ApplyLimit, or GOMEMLIMIT if lower: the collector works harder near it
//	   |- needed          the live heap, plus working memory for startup, a checkpoint or a snapshot transfer
//	   '- Headroom        what may still be added, up to RefusePercent percent
//
// Resident size says nothing about how full it is: garbage always fills it up to Go's limit.
package memory

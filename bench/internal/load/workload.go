package load

import (
	"fmt"
	"strconv"
	"strings"
)

// Workload is the kind of requests that the sessions send: one of the names below, or "mixed:R" with R % of reads.
type Workload string

// The workloads. All except create and delete choose their znode from a fixed set of Options.Keys znodes.
const (
	Get         Workload = "get"
	Set         Workload = "set"
	Create      Workload = "create" // a new znode every time
	Delete      Workload = "delete" // deletes znodes that were created before the measurement
	Exists      Workload = "exists"
	GetChildren Workload = "getChildren" // lists a znode with ceiling.NumChildren children
	Multi       Workload = "multi"       // a multi with several setData operations; see setsPerMulti
	Mixed       Workload = "mixed:90"    // nine gets for each set
	Sync        Workload = "sync"        // a sync and a get in turn; each counts as an operation
	Connect     Workload = "connect"     // a new connection and session every time, which is then closed
)

// Workloads are the workloads of the published tables, in order.
var Workloads = []Workload{Get, Set, Create, Mixed}

const mixedPrefix = "mixed"

// MixedWorkload is a random mix of get and set.
func MixedWorkload(readPercent int) Workload {
	return Workload(fmt.Sprintf("%s:%d", mixedPrefix, readPercent))
}

// ReadPercent is the percentage of reads of a mix; false for other workloads.
func (w Workload) ReadPercent() (percent int, mixed bool) {
	name, share, found := strings.Cut(string(w), ":")
	percent, err := strconv.Atoi(share)
	return percent, found && name == mixedPrefix && err == nil && percent >= 0 && percent <= 100
}

// String is the workload's name in the tables.
func (w Workload) String() string {
	if percent, mixed := w.ReadPercent(); mixed {
		return fmt.Sprintf("mixed (%d %% reads)", percent)
	}
	return string(w)
}

// ParseWorkload parses a workload's name; "mixed" alone is Mixed.
func ParseWorkload(s string) (Workload, error) {
	switch w := Workload(s); w {
	case Get, Set, Create, Delete, Exists, GetChildren, Multi, Sync, Connect:
		return w, nil
	case mixedPrefix:
		return Mixed, nil
	default:
		if percent, mixed := w.ReadPercent(); mixed {
			return MixedWorkload(percent), nil
		}
	}
	return "", fmt.Errorf("workload %q: want get, set, create, delete, exists, getChildren, multi, sync, connect, or mixed:R with R %% of reads", s)
}

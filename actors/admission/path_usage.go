package admission

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"troupe/cluster/fair"
)

// maxPathLength bounds a row: a longer path is attributed to an ancestor.
const maxPathLength = 512

// PathUsage is the load on a path. If Subtree is set, it is the load on all paths below Path that have no row of their
// own. The JSON names are part of the admin API.
type PathUsage struct {
	Path            string  `json:"path"`
	Subtree         bool    `json:"subtree"`
	Requests        float64 `json:"requests_per_second"`
	Bytes           float64 `json:"bytes_per_second"`
	MeanOutstanding float64 `json:"wait_seconds_per_second"` // the average number of requests that await their reply
	Watches         float64 `json:"watches"`

	samples float64 // how many recent samples the rates rest on
}

// Cost returns the load in cost units per second.
func (u PathUsage) Cost() float64 { return u.Requests + u.Bytes/fair.UnitBytes }

// Add adds the rates and counts of v to u.
func (u *PathUsage) Add(v PathUsage) {
	u.Requests, u.Bytes, u.MeanOutstanding, u.Watches = u.Requests+v.Requests, u.Bytes+v.Bytes, u.MeanOutstanding+v.MeanOutstanding, u.Watches+v.Watches
	u.samples += v.samples
}

type pathKey struct {
	path    string
	subtree bool
}

// PathUsageTable sums up load by path. It finds the hot spots in bounded memory: rows with a small share are folded into a
// row for their parent's subtree, so that a flood on unique paths shows as one line.
type PathUsageTable map[pathKey]PathUsage

// Add adds u to the row for its path, and creates that row if necessary.
func (t PathUsageTable) Add(u PathUsage) {
	if len(u.Path) > maxPathLength {
		u.Path, u.Subtree = parent(u.Path[:maxPathLength]), true
	}
	row, ok := t[pathKey{u.Path, u.Subtree}]
	if !ok {
		row = PathUsage{Path: strings.Clone(u.Path), Subtree: u.Subtree}
	}
	row.Add(u)
	t[pathKey{row.Path, row.Subtree}] = row
}

func parent(path string) string {
	if i := strings.LastIndexByte(path, '/'); i > 0 {
		return path[:i]
	}
	return "/"
}

// CollapseToMaxRows reduces the table to at most n rows, without changing the sums.
func (t PathUsageTable) CollapseToMaxRows(n int) {
	var sum PathUsage
	for _, u := range t {
		sum.Add(u)
	}
	share := func(u PathUsage) float64 {
		const tiny = 1e-9
		return max(u.Requests/(sum.Requests+tiny), u.Bytes/(sum.Bytes+tiny), u.MeanOutstanding/(sum.MeanOutstanding+tiny), u.Watches/(sum.Watches+tiny))
	}
	for round := 0; len(t) > max(n, 1); round++ {
		rows := slices.SortedFunc(maps.Values(t), func(a, b PathUsage) int {
			return cmp.Or(cmp.Compare(share(b), share(a)), cmp.Compare(a.Path, b.Path))
		})
		minor := rows[n/2:]
		for _, u := range minor {
			delete(t, pathKey{u.Path, u.Subtree})
		}
		for _, u := range minor {
			const maxRounds = 8 // bounds the work for deep paths
			u.Path, u.Subtree = parent(u.Path), true
			if round >= maxRounds {
				u.Path = "/"
			}
			t.Add(u)
		}
	}
}

// Rows returns the rows in descending order of requests.
func (t PathUsageTable) Rows() []PathUsage {
	rows := slices.AppendSeq(make([]PathUsage, 0, len(t)), maps.Values(t))
	for i := range rows {
		roundRates(&rows[i].Requests, &rows[i].Bytes, &rows[i].MeanOutstanding)
	}
	slices.SortFunc(rows, func(a, b PathUsage) int {
		return cmp.Or(cmp.Compare(b.Requests, a.Requests), cmp.Compare(b.Watches, a.Watches), cmp.Compare(a.Path, b.Path))
	})
	return rows
}

package httpapi

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"troupe/actors/admin/access"
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/actors/sys/background"
	"troupe/wire"
)

const (
	// chunkNodes is how many znodes the tree actor measures per message, which takes a few hundred microseconds. After
	// each chunk, the scan sleeps for pauseFactor times as long as the chunk took.
	chunkNodes, pauseFactor = 2000, 4
	// Subtree sizes are cached ttlFactor times as long as their scan took, within these limits. So a small tree is followed
	// closely, and an open page costs a large one little.
	ttlFactor, minSizesTTL, maxSizesTTL = 50, 3 * time.Second, time.Minute
	// A scan tracks at most maxSubtrees subtrees, down to maxDepth levels. The largest maxListed are shown,
	// and the maxPopulous with the most znodes, which fill the memory even without data.
	maxSubtrees, maxDepth, maxListed, maxPopulous = 50000, 6, znode.MaxLargestLeaves, 10
)

// sizeScanner computes subtree sizes. It scans the tree in small chunks, and concurrent callers share one scan.
type sizeScanner struct {
	measure measureFunc
	query   *background.Query[sizeScan]
}

// measureFunc measures one chunk of the tree; see actors.Server.Measure.
type measureFunc func(from uint32, limit int, within time.Duration) (*responder.SubtreeSizes, error)

// sizeScan is the outcome of a scan.
type sizeScan struct {
	sizes *subtreeSizes // the last complete result; nil before the first
	err   error
}

func newSizeScanner(measure measureFunc) *sizeScanner {
	s := &sizeScanner{measure: measure}
	s.query = background.NewQuery(s.scanIfStale)
	return s
}

// subtreeSizes is the result of a scan.
type subtreeSizes struct {
	measuredAt    time.Time
	ttl           time.Duration
	sizes         map[string]znode.SubtreeSize // total size by subtree root
	completeDepth int                          // the depth down to which sizes is complete
	leaves        map[string]int64             // the largest values of znodes without children
}

// subtrees returns the cached subtree sizes. If they have expired, it waits for a scan, until that has run for
// treeTimeout. The result is nil if no scan has finished yet.
func (s *sizeScanner) subtrees() (*subtreeSizes, error) {
	result, ended := s.query.Run(treeTimeout)
	if !ended {
		return result.sizes, nil
	}
	return result.sizes, result.err
}

func (s *sizeScanner) scanIfStale() sizeScan {
	last := s.query.Latest().sizes
	if last != nil && time.Since(last.measuredAt) < last.ttl {
		return sizeScan{sizes: last}
	}
	found, err := s.scan()
	return sizeScan{sizes: cmp.Or(found, last), err: err}
}

// scan measures the whole tree.
func (s *sizeScanner) scan() (*subtreeSizes, error) {
	v := &subtreeSizes{sizes: make(map[string]znode.SubtreeSize), completeDepth: maxDepth, leaves: make(map[string]int64)}
	scanBegan := time.Now()
	for from := uint32(0); ; {
		began := time.Now()
		p, err := s.measure(from, chunkNodes, treeTimeout)
		if err != nil {
			return nil, err
		}
		took := time.Since(began)
		for path, size := range p.ByBranch {
			v.add(path, size)
		}
		v.addLeaves(p.LargestLeaves)
		from = p.NextCursor
		if from == 0 {
			break
		}
		time.Sleep(pauseFactor * min(took, 10*time.Millisecond))
	}
	for path, bytes := range v.leaves {
		v.sizes[path] = znode.SubtreeSize{Nodes: 1, Bytes: bytes}
	}
	v.measuredAt = time.Now()
	v.ttl = min(max(ttlFactor*v.measuredAt.Sub(scanBegan), minSizesTTL), maxSizesTTL)
	return v, nil
}

func (v *subtreeSizes) addLeaves(leaves map[string]int64) {
	maps.Copy(v.leaves, leaves)
	paths := slices.SortedFunc(maps.Keys(v.leaves), func(a, b string) int { return cmp.Or(cmp.Compare(v.leaves[b], v.leaves[a]), cmp.Compare(a, b)) })
	for _, path := range paths[min(len(paths), maxListed):] {
		delete(v.leaves, path)
	}
}

// add adds a size to a znode and its ancestors. If too many subtrees are tracked, the
// deepest level is dropped.
func (v *subtreeSizes) add(parent string, size znode.SubtreeSize) {
	level := 0
	for end := 1; end < len(parent) && level < v.completeDepth; level++ {
		if next := strings.IndexByte(parent[end:], '/'); next < 0 {
			end = len(parent)
		} else {
			end += next
		}
		s, there := v.sizes[parent[:end]]
		if there || len(v.sizes) < maxSubtrees {
			v.sizes[parent[:end]] = znode.SubtreeSize{Nodes: s.Nodes + size.Nodes, Bytes: s.Bytes + size.Bytes}
		}
		end++
	}
	for len(v.sizes) >= maxSubtrees && v.completeDepth > 1 {
		v.completeDepth--
		maps.DeleteFunc(v.sizes, func(path string, _ znode.SubtreeSize) bool { return strings.Count(path, "/") > v.completeDepth })
	}
}

// largest returns the paths of the largest subtrees by their bytes, the largest first, and then the most populous.
func (v *subtreeSizes) largest() []string {
	paths := slices.Collect(maps.Keys(v.sizes))
	slices.SortFunc(paths, func(a, b string) int {
		return cmp.Or(cmp.Compare(v.sizes[b].Bytes, v.sizes[a].Bytes), cmp.Compare(v.sizes[b].Nodes, v.sizes[a].Nodes), cmp.Compare(a, b))
	})
	listed := min(len(paths), maxListed)
	slices.SortStableFunc(paths[listed:], func(a, b string) int { return cmp.Compare(v.sizes[b].Nodes, v.sizes[a].Nodes) })
	return paths[:min(len(paths), listed+maxPopulous)]
}

// showSubtrees lists the largest subtrees, without those that ACLs hide. It requires all permissions on the root znode.
func (s *consoleService) showSubtrees(w http.ResponseWriter, r *http.Request, c access.Caller) {
	d := s.treeStatsOrRefuse(w)
	if d == nil {
		return
	}
	if !c.Authenticated && s.origins.maybeRebound(r) {
		writeConsoleError(w, http.StatusForbidden, "name", unknownHostMessage)
		return
	}
	if why := s.accessRules(d, "").DenialReason(c, access.RightReadZnode); why != "" {
		writeConsoleError(w, http.StatusForbidden, "all", why)
		return
	}
	v, err := s.sizes.subtrees()
	if err != nil {
		writeConsoleError(w, http.StatusServiceUnavailable, "away", err.Error())
		return
	}
	list := []orderedObject{}
	o := orderedObject{{"subtrees", list}, {"at", int64(0)}}
	if v != nil {
		for _, path := range v.largest() {
			if d.HasPrivateZnodes && !s.canReadPath(c, path) {
				continue
			}
			list = append(list, orderedObject{{"path", path}, {"znodes", v.sizes[path].Nodes}, {"bytes", v.sizes[path].Bytes}})
		}
		o = orderedObject{{"subtrees", list}, {"at", v.measuredAt.UnixMilli()}}
	}
	replyJSON(w, http.StatusOK, o)
}

// canReadPath reports whether a caller may read a znode and all its ancestors.
func (s *consoleService) canReadPath(c access.Caller, path string) bool {
	for ; path != ""; path, _ = wire.SplitPath(path) {
		if found, err := s.o.InspectZnode(path, c.IDs, treeTimeout); err != nil || found.Code == wire.NoAuth {
			return false
		}
	}
	return true
}

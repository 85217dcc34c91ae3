package load

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"troupe/bench/internal/load/ceiling"
	"troupe/bench/loadgen"
	"troupe/wire"
)

const (
	setsPerMulti   = 4    // operations in a multi
	maxListedValue = 1024 // bytes of data in a child that the getChildren workload lists
)

// dataset holds the znodes and the prebuilt requests for one benchmarked server or ensemble. All znodes are below a
// root that is unique to the run.
type dataset struct {
	root    string
	paths   []string // paths of the keys: the znodes that get and set choose from
	keys    *loadgen.KeyChooser
	gets    []wire.Request // one per key; requests are immutable, so all sessions share them
	exists  []wire.Request // one exists request for each path
	values  loadgen.ValueGenerator
	created []int // by session: how many znodes there are below the session's own parent
}

func newDataset(root string, keys *loadgen.KeyChooser, value, sessions int) *dataset {
	d := &dataset{root: root, values: loadgen.NewValueGenerator(value), created: make([]int, sessions), keys: keys}
	for i := range keys.NumKeys {
		p := fmt.Sprintf("%s/k%05d", d.root, i)
		d.paths = append(d.paths, p)
		d.gets = append(d.gets, &wire.GetData{Path: p})
		d.exists = append(d.exists, &wire.Exists{Path: p})
	}
	return d
}

// requestGenerator returns the request generator of one session for a workload.
func (d *dataset) requestGenerator(w Workload, session int) loadgen.RequestSource {
	rng := rand.New(rand.NewPCG(uint64(session), 0))
	get := func() wire.Request { return d.gets[d.keys.Next(rng)] }
	set := func() wire.Request {
		return &wire.SetData{Path: d.paths[d.keys.Next(rng)], Data: d.values.Next(rng), Version: -1}
	}
	if percent, mixed := w.ReadPercent(); mixed {
		return func() wire.Request {
			if rng.IntN(100) < percent {
				return get()
			}
			return set()
		}
	}
	switch w {
	case Get:
		return get
	case Set:
		return set
	case Sync:
		sync := &wire.Sync{Path: d.root}
		sent := 0
		return func() wire.Request {
			sent++
			if sent%2 == 1 {
				return sync
			}
			return get()
		}
	case Exists:
		return func() wire.Request { return d.exists[d.keys.Next(rng)] }
	case GetChildren:
		list := &wire.GetChildren{Path: d.listedParent(), WithStat: true}
		return func() wire.Request { return list }
	case Multi:
		return func() wire.Request {
			ops := make([]wire.Request, setsPerMulti)
			for i := range ops {
				ops[i] = set()
			}
			return &wire.Multi{Ops: ops}
		}
	case Create:
		return func() wire.Request {
			d.created[session]++
			return loadgen.CreateRequest(d.newestChild(session), d.values.Next(rng))
		}
	case Delete:
		return d.cleanupScript(session)
	}
	panic("no script for workload " + string(w))
}

// listedParent returns the znode whose children the getChildren workload lists.
func (d *dataset) listedParent() string { return d.root + "/family" }

// parent returns the path of the znode below which a session creates its znodes.
func (d *dataset) parent(session int) string { return d.root + "/c" + strconv.Itoa(session) }

// newestChild is the newest znode that a session has created.
func (d *dataset) newestChild(session int) string {
	return d.parent(session) + "/" + strconv.Itoa(d.created[session])
}

// cleanupScript returns a script that deletes the znodes that a session has created, newest first.
func (d *dataset) cleanupScript(session int) loadgen.RequestSource {
	return func() wire.Request {
		if d.created[session] == 0 {
			return nil
		}
		path := d.newestChild(session)
		d.created[session]--
		return &wire.Delete{Path: path, Version: -1}
	}
}

// setUpScript returns a script that creates all znodes of the dataset, parents before their children.
func (d *dataset) setUpScript() loadgen.RequestSource { return loadgen.SourceOf(d.setUpRequests()) }

func (d *dataset) setUpRequests() []wire.Request {
	rng := rand.New(rand.NewPCG(0, 1))
	var reqs []wire.Request
	for _, p := range d.parentPaths() {
		reqs = append(reqs, loadgen.CreateRequest(p, nil))
	}
	for i, p := range d.leaves() {
		value := d.values.Next(rng)
		if i >= len(d.paths) { // the listed children are never read, and must not outweigh a few large keys
			value = value[:min(len(value), maxListedValue)]
		}
		reqs = append(reqs, loadgen.CreateRequest(p, value))
	}
	return reqs
}

// tearDownScript returns a script that deletes the znodes that setUpScript creates, children first.
func (d *dataset) tearDownScript() loadgen.RequestSource {
	all := append(d.parentPaths(), d.leaves()...)
	slices.Reverse(all)
	return loadgen.SourceOf(deleteRequests(all))
}

// parentPaths returns the dataset's non-leaf znodes, parents first.
func (d *dataset) parentPaths() []string {
	paths := []string{d.root, d.listedParent()}
	for session := range d.created {
		paths = append(paths, d.parent(session))
	}
	return paths
}

func (d *dataset) leaves() []string {
	paths := slices.Clone(d.paths)
	for i := range ceiling.NumChildren {
		paths = append(paths, d.listedParent()+"/"+ceiling.ChildName(i))
	}
	return paths
}

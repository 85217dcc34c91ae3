package load

import (
	"math/rand/v2"

	"troupe/bench/loadgen"
	"troupe/wire"
)

// stressWorkload is a workload of ClickHouseWorkloads's Keeper stress test (tests/stress/keeper). Its tree is a root with the children
// hot, churn and pool, and 64 children of pool.
type stressWorkload struct {
	get, list, create, set, multi int // relative frequencies of the request types
	parts, bytes                  intRange
	removeProbability             float64 // the chance that an earlier znode is deleted in place of a create
	usesAllSubtrees               bool    // creates also go to the subtrees /churn and /pool, and sets also to the znode /hot
	onlyHot                       bool    // reads go only to the znode /hot
}

// intRange is an inclusive range of integers.
type intRange struct{ low, high int }

func (s intRange) random(rng *rand.Rand) int { return s.low + rng.IntN(s.high-s.low+1) }

var smallValues, largeValues = intRange{0, 162}, intRange{1024, 4096}

var stressWorkloads = map[Workload]stressWorkload{
	"prod-mix":       {get: 38, list: 4, create: 34, set: 9, multi: 11, parts: intRange{3, 7}, bytes: smallValues, removeProbability: 0.49},
	"read":           {get: 90, list: 10, bytes: smallValues},
	"write":          {create: 60, set: 40, bytes: smallValues, removeProbability: 0.49, usesAllSubtrees: true},
	"read-multi":     {get: 85, list: 15, bytes: smallValues},
	"write-multi":    {create: 25, set: 25, multi: 50, parts: intRange{5, 15}, bytes: smallValues, removeProbability: 0.49},
	"list-heavy":     {get: 25, list: 75, bytes: smallValues},
	"churn":          {create: 80, set: 20, bytes: smallValues, removeProbability: 0.7, usesAllSubtrees: true},
	"large-payload":  {get: 38, list: 4, create: 34, set: 9, multi: 11, parts: intRange{3, 7}, bytes: largeValues, removeProbability: 0.49},
	"single-hot-get": {get: 100, bytes: smallValues, onlyHot: true},
	"multi-large":    {multi: 100, parts: intRange{10, 30}, bytes: smallValues, removeProbability: 0.3},
}

// stressTree holds the paths of the znodes that exist when a run of a stress workload begins.
type stressTree struct {
	stressWorkload
	values                 loadgen.ValueGenerator
	root, hot, churn, pool string
	pooled                 []string
}

func newStressTree(s stressWorkload) *stressTree {
	root, rng := loadgen.UniqueRoot(), rand.New(rand.NewPCG(0, 1))
	t := &stressTree{stressWorkload: s, values: loadgen.NewValueGenerator(s.bytes.high), root: root, hot: root + "/hot",
		churn: root + "/churn", pool: root + "/pool"}
	for range 64 {
		t.pooled = append(t.pooled, t.pool+"/"+name(rng, 12))
	}
	return t
}

// paths lists the znodes, parents first.
func (t *stressTree) paths() []string {
	return append([]string{t.root, t.hot, t.churn, t.pool}, t.pooled...)
}

func (t *stressTree) value(rng *rand.Rand) []byte { return t.values.Next(rng)[:t.bytes.random(rng)] }

// name returns a random name. With eight letters or more, collisions within a run are unlikely.
func name(rng *rand.Rand, length int) string {
	const letters = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	b := make([]byte, length)
	for i := range b {
		b[i] = letters[rng.IntN(len(letters))]
	}
	return string(b)
}

func pickOne(rng *rand.Rand, of []string) string { return of[rng.IntN(len(of))] }

// script returns the request generator of one session. A session deletes only znodes that it has created, so no request
// is expected to fail.
func (t *stressTree) script(session int) loadgen.RequestSource {
	rng := rand.New(rand.NewPCG(uint64(session), 0))
	read, parents, written := []string{t.hot, t.churn, t.pool}, t.pooled, t.pooled
	if t.onlyHot {
		read = read[:1]
	}
	if t.usesAllSubtrees {
		parents, written = append([]string{t.churn, t.pool}, t.pooled...), append([]string{t.hot}, t.pooled...)
	}
	var made []string
	set := func(path string) wire.Request { return &wire.SetData{Path: path, Data: t.value(rng), Version: -1} }
	create := func(parent string) wire.Request {
		if last := len(made) - 1; last >= 0 && rng.Float64() < t.removeProbability {
			i := rng.IntN(len(made))
			path := made[i]
			made[i], made = made[last], made[:last]
			return &wire.Delete{Path: path, Version: -1}
		}
		made = append(made, parent+"/"+name(rng, intRange{8, 16}.random(rng)))
		return loadgen.CreateRequest(made[len(made)-1], t.value(rng))
	}
	return func() wire.Request {
		switch n := rng.IntN(t.get + t.list + t.create + t.set + t.multi); {
		case n < t.get:
			return &wire.GetData{Path: pickOne(rng, read)}
		case n < t.get+t.list:
			return &wire.GetChildren{Path: pickOne(rng, read), WithStat: true}
		case n < t.get+t.list+t.create:
			return create(pickOne(rng, parents))
		case n < t.get+t.list+t.create+t.set:
			return set(pickOne(rng, written))
		}
		ops := make([]wire.Request, t.parts.random(rng))
		for i := range ops {
			if rng.IntN(2) == 0 {
				ops[i] = create(t.churn)
			} else {
				ops[i] = set(t.hot)
			}
		}
		return &wire.Multi{Ops: ops}
	}
}

package load

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"

	"troupe/bench/loadgen"
	"troupe/wire"
)

// ClickHouseProduction is the workload that RaftKeeper's authors published as that of a production ClickHouseWorkloads cluster. It runs at
// a fixed rate.
const ClickHouseProduction Workload = "production"

// Parameters of the ClickHouseProduction workload at full scale. Its tree consists of equal subtrees of 3,021 znodes.
// Each has a root with groupOthers leaves and groupLists directories, and each directory has listLength children.
const (
	productionGroups   = 1242
	productionSessions = 226
	productionReads    = 30_000 // reads per second
	productionWrites   = 15_000 // multis per second
	productionLasting  = 3_600  // multis per second that create a znode which is not deleted again
	groupLists         = 3
	listLength         = 1000
	groupOthers        = 17
	productionValue    = 100 // data size of each znode, in bytes
	productionRoot     = "/production"
)

func scaled(n int, scale float64) int { return int(math.Ceil(float64(n) * scale)) }

func productionShape(scale float64) (_ Concurrency, rate float64) {
	return Concurrency{scaled(productionSessions, scale), 128}, scale * (productionReads + productionWrites)
}

func listPath(group, list int) string {
	return fmt.Sprintf("%s/%d/list%d", productionRoot, group, list)
}

// fillProduction creates the tree of the ClickHouseProduction workload, with one multi per directory.
func (t *target) fillProduction(ctx context.Context, scale float64) error {
	values, rng := loadgen.NewValueGenerator(productionValue), rand.New(rand.NewPCG(0, 1))
	family := func(parent string, children int) wire.Request {
		ops := []wire.Request{loadgen.CreateRequest(parent, nil)}
		for i := range children {
			ops = append(ops, loadgen.CreateRequest(fmt.Sprintf("%s/part-%d", parent, i), values.Next(rng)))
		}
		return &wire.Multi{Ops: ops}
	}
	t.groups = scaled(productionGroups, scale)
	next := -2
	return loadgen.Execute(ctx, t.addrs, func() wire.Request {
		next++
		switch group, list := next/(groupLists+1), next%(groupLists+1); {
		case next < 0:
			return loadgen.CreateRequest(productionRoot, nil)
		case group >= t.groups:
			return nil
		case list == 0:
			return family(fmt.Sprintf("%s/%d", productionRoot, group), groupOthers)
		default:
			return family(listPath(group, list-1), listLength)
		}
	})
}

// productionScript returns one session's request generator for the ClickHouseProduction workload.
func productionScript(groups int) loadgen.RequestSource {
	// a random seed, so that each run creates znodes with different names
	values, rng := loadgen.NewValueGenerator(productionValue), rand.New(rand.NewPCG(rand.Uint64(), 0))
	return func() wire.Request {
		list := listPath(rng.IntN(groups), rng.IntN(groupLists))
		part := func() string { return fmt.Sprintf("%s/part-%d", list, rng.IntN(listLength)) }
		set := func() wire.Request { return &wire.SetData{Path: part(), Data: values.Next(rng), Version: -1} }
		if n := rng.IntN(productionReads + productionWrites); n < productionWrites {
			a, b := list+"/"+name(rng, 12), list+"/"+name(rng, 12)
			ops := []wire.Request{loadgen.CreateRequest(a, values.Next(rng)), loadgen.CreateRequest(b, values.Next(rng)), set(),
				&wire.Delete{Path: a, Version: -1}, &wire.Delete{Path: b, Version: -1}}
			if n < productionLasting {
				ops[4] = set()
			}
			return &wire.Multi{Ops: ops}
		}
		switch n := rng.IntN(100); {
		case n < 65:
			return &wire.GetData{Path: part()}
		case n < 65+33:
			return &wire.GetChildren{Path: list, WithStat: true}
		}
		return &wire.Exists{Path: part()}
	}
}

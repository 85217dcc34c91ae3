package replay

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"troupe/wire"
)

const (
	maxNodes   = 60  // above this many znodes, a worker mostly deletes
	maxPadding = 200 // maximum number of filler bytes in a znode's data
)

// RequestGenerator generates a worker's random requests. It tracks the expected subtree in a Model, so that most requests name
// existing znodes and succeed.
type RequestGenerator struct {
	rng             *rand.Rand
	root            string // the worker's part of the tree
	parent          string // parent of the shared sequential znodes
	expected        *Model // the expected subtree if all requests so far are applied
	valuesGenerated int    // number of unique data values generated so far
}

// NewRequestGenerator returns a worker's request generator for one round. root is the worker's subtree, base is the initial
// state of that subtree, and parent is the parent of the shared sequential znodes.
func NewRequestGenerator(rng *rand.Rand, root, parent string, base *Model) *RequestGenerator {
	return &RequestGenerator{rng: rng, root: root, parent: parent, expected: base.clone()}
}

// Next returns the session's next random request.
func (g *RequestGenerator) Next(session wire.SessionID) wire.Request {
	var req wire.Request
	switch n := g.rng.IntN(1000); {
	case n < 3:
		req = &wire.CloseSession{}
	case n < 80:
		req = &wire.GetData{Path: g.existingPath()}
	case n < 130:
		req = &wire.GetChildren{Path: g.existingPath(), WithStat: true}
	case n < 280:
		req = g.multi()
	default:
		req = g.write()
	}
	g.expected.apply(req, 0, session)
	return req
}

// write returns a random write request other than a multi.
func (g *RequestGenerator) write() wire.Request {
	n := g.rng.IntN(100)
	if len(g.expected.nodes) > maxNodes && n < 60 {
		return &wire.Delete{Path: g.deletePath(), Version: -1}
	}
	switch {
	case n < 25:
		path := g.existingPath()
		return &wire.SetData{Path: path, Data: g.data(), Version: g.version(path)}
	case n < 45:
		return g.create(g.createPath(), g.data(), wire.ModePersistent)
	case n < 55:
		return g.create(g.createPath(), g.data(), wire.ModeEphemeral)
	case n < 65:
		return g.create(g.existingPath()+"/s-", g.data(), wire.ModePersistentSequential)
	case n < 70:
		return g.create(g.existingPath()+"/es-", g.data(), wire.ModeEphemeralSequential)
	case n < 90:
		path := g.deletePath()
		return &wire.Delete{Path: path, Version: g.version(path)}
	case n < 96:
		return g.create(g.parent+"/s-", []byte(g.uniqueValue()), wire.ModePersistentSequential)
	}
	return &wire.SetData{Path: SharedSetDataPath, Data: []byte(g.uniqueValue()), Version: -1}
}

func (g *RequestGenerator) multi() wire.Request {
	m := &wire.Multi{}
	for range 2 + g.rng.IntN(5) {
		if g.rng.IntN(5) == 0 {
			path := g.existingPath()
			m.Ops = append(m.Ops, &wire.Check{Path: path, Version: g.version(path)})
			continue
		}
		m.Ops = append(m.Ops, g.write())
	}
	return m
}

func (g *RequestGenerator) create(path string, data []byte, mode wire.CreateMode) wire.Request {
	kind := wire.OpCreate
	if g.rng.IntN(2) == 0 {
		kind = wire.OpCreate2
	}
	return &wire.Create{Kind: kind, Path: path, Data: data, ACL: wire.OpenACL, Mode: mode}
}

// existingPath returns the path of a random znode that probably exists on the server.
func (g *RequestGenerator) existingPath() string {
	paths := slices.Sorted(maps.Keys(g.expected.nodes)) // sorted, so that a seed always makes the same requests
	return paths[g.rng.IntN(len(paths))]
}

// deletePath returns a random path to delete, other than the worker's root. The znode may not exist.
func (g *RequestGenerator) deletePath() string {
	if path := g.existingPath(); path != g.root {
		return path
	}
	return g.createPath()
}

// createPath returns a random path for a create. A znode may already exist there.
func (g *RequestGenerator) createPath() string {
	var path strings.Builder
	path.WriteString(g.root)
	for range 1 + g.rng.IntN(2) {
		fmt.Fprintf(&path, "/n%d", g.rng.IntN(5))
	}
	return path.String()
}

// version returns a random expected version for a request on a znode: mostly -1 or the current one, sometimes a wrong
// one.
func (g *RequestGenerator) version(path string) int32 {
	switch n := g.rng.IntN(10); {
	case n < 6:
		return -1
	case n < 9:
		return g.expected.nodes[path].Stat.Version
	}
	return g.expected.nodes[path].Stat.Version + 1
}

// uniqueValue returns a data value that no other request of the test uses, even across server restarts.
func (g *RequestGenerator) uniqueValue() string {
	g.valuesGenerated++
	return fmt.Sprintf("%s%s#%d", g.parent, g.root, g.valuesGenerated)
}

func (g *RequestGenerator) data() []byte {
	switch g.rng.IntN(20) {
	case 0:
		return nil
	case 1:
		return []byte{}
	}
	return []byte(g.uniqueValue() + strings.Repeat(".", g.rng.IntN(maxPadding)))
}

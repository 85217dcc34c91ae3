// Package treesearch finds znodes by name or by content, for the shell and the web console. It sends only exists, getData and
// getChildren, so it works with any ZooKeeper server, and sees exactly what its connection may read.
package treesearch

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treewalk"
)

// defaultBatchSize keeps the work between two calls of OnProgress short, even if each value has to be unpacked.
const defaultBatchSize = 32

// Match is a znode that a search has found.
type Match struct {
	Path string `json:"path"`
	// Excerpt is the text around the first match in the data; "" if only the name matches.
	Excerpt string `json:"excerpt,omitempty"`
}

// Totals say how far a search has come.
type Totals struct {
	Searched int `json:"searched"`
	Matches  int `json:"matches"`
	// Unreadable counts the znodes whose data or children could not be searched. Their descendants are unknown.
	Unreadable int `json:"unreadable"`
	// Limited is set if there are more matches than Search.Limit.
	Limited bool `json:"limited"`
}

// Search describes a search. An error of a callback ends it.
type Search struct {
	Query
	Root    string
	Limit   int // of the matches; 0 for none
	OnMatch func(Match) error
	// BatchSize is the number of znodes that are read at a time; 0 for a default that suits a server nearby.
	BatchSize int
	// OnProgress is called before each batch of requests.
	OnProgress func(Totals) error
}

var errLimit = errors.New("the limit of matches is reached")

// Run searches the root and its descendants, depth first and in the order of their names. The result is no snapshot. If ctx
// ends, the connection stays usable.
func (s Search) Run(ctx context.Context, conn *client.Conn) (Totals, error) {
	m, err := newMatcher(s.Query)
	if err != nil {
		return Totals{}, err
	}
	s.BatchSize = cmp.Or(s.BatchSize, defaultBatchSize)
	w := &walk{Search: s, matcher: m, ctx: ctx, conn: conn, maxReadAhead: int32(max(s.BatchSize/2, 64))}
	err = treewalk.Walk(&treewalk.Entry[znode]{Path: s.Root}, s.BatchSize, w.read, w.visit)
	if errors.Is(err, errLimit) {
		w.totals.Limited = true
		return w.totals, nil
	}
	return w.totals, err
}

// znode is what a search keeps of a znode until its turn. The data are not kept.
type znode struct {
	content  contentMatch
	children int32
	err      error
}

// walk is the state of one run.
type walk struct {
	Search
	matcher matcher
	ctx     context.Context
	conn    *client.Conn
	totals  Totals
	// maxReadAhead is the number of children up to which a znode is listed ahead of its turn. A wider one is listed only
	// when the search enters it, so the search holds long lists only for the ancestors of its position.
	maxReadAhead int32
}

func (w *walk) read(batch []*treewalk.Entry[znode]) error {
	if err := w.OnProgress(w.totals); err != nil {
		return err
	}
	if err := treewalk.Pipeline(w.ctx, w.conn, batch, statRequest, w.onReply); err != nil {
		return err
	}
	return treewalk.Pipeline(w.ctx, w.conn, batch, w.readRequests, w.onReply)
}

func statRequest(e *treewalk.Entry[znode]) []wire.Request {
	return []wire.Request{&wire.Exists{Path: e.Path}}
}

func (w *walk) readRequests(e *treewalk.Entry[znode]) (requests []wire.Request) {
	if e.Value.err == nil && w.matcher.needsData(e.Path) {
		requests = append(requests, &wire.GetData{Path: e.Path})
	}
	if e.Value.children > 0 && e.Value.children <= w.maxReadAhead {
		requests = append(requests, &wire.GetChildren{Path: e.Path, WithStat: true})
	}
	return requests
}

func (w *walk) onReply(e *treewalk.Entry[znode], reply client.Reply) {
	body, err := reply.Body()
	if err != nil {
		e.Value.err = err
		return
	}
	switch body := body.(type) {
	case *wire.StatReply:
		e.Value.children = body.Stat.NumChildren
		if w.matcher.needsData(e.Path) {
			e.DataLength = body.Stat.DataLength
		}
	case *wire.DataReply:
		e.Value.content = w.matcher.matchContent(body.Data)
	case *wire.NamesStatReply:
		slices.Sort(body.Names)
		for _, name := range body.Names {
			e.AddChild(name)
		}
	}
}

func (w *walk) visit(e *treewalk.Entry[znode]) error {
	z := e.Value
	var names []string
	if z.children > w.maxReadAhead {
		names, _, z.err = w.conn.Children(w.ctx, e.Path, false)
	}
	switch {
	case z.err != nil && e.Path == w.Root:
		return z.err
	case errors.Is(z.err, wire.NoNode): // deleted meanwhile
		return nil
	case z.err != nil && !isUnreadable(z.err):
		return z.err
	case z.err != nil, z.content.incomplete:
		w.totals.Unreadable++
	}
	w.totals.Searched++
	if w.matcher.matches(e.Path, z.content) { // the name of an unreadable znode is known from its parent
		if err := w.report(Match{Path: e.Path, Excerpt: z.content.excerpt}); err != nil {
			return err
		}
	}
	return w.walkChildren(e.Path, names)
}

// isUnreadable reports whether an error concerns only one znode. BadArguments is for a name that only ClickHouse may use.
func isUnreadable(err error) bool {
	return errors.Is(err, wire.NoAuth) || errors.Is(err, wire.BadArguments)
}

func (w *walk) report(m Match) error {
	if w.Limit > 0 && w.totals.Matches == w.Limit {
		return errLimit
	}
	w.totals.Matches++
	return w.OnMatch(m)
}

// walkChildren searches the children of a wide znode, a few at a time, because an entry takes more memory than a name.
func (w *walk) walkChildren(path string, names []string) error {
	slices.Sort(names)
	for some := range slices.Chunk(names, 2*w.BatchSize) {
		parent := &treewalk.Entry[znode]{Path: path}
		for _, name := range some {
			parent.AddChild(name)
		}
		if err := treewalk.WalkBelow(parent, w.BatchSize, w.read, w.visit); err != nil {
			return err
		}
	}
	return nil
}

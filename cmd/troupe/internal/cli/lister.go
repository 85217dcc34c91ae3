package cli

import (
	"slices"
	"strings"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treewalk"
)

// walkBatchSize is the number of znodes that a command reads at a time.
const walkBatchSize = 500

// maxPrefetch limits the number of znodes in one recursive list request. That bounds the shell's memory, and the time
// for which the request delays writes on the server.
const maxPrefetch = 1 << 21

// lister lists the znodes of a subtree. Its results, errors included, equal those of one getChildren per znode.
type lister struct {
	*invocation
	setsWatches bool
	sortsNames  bool
	// noticesOmissions means that the caller fails by itself if a znode is missing from the results, as a deletion does.
	noticesOmissions bool
	features         wire.Features       // known after prefetch
	prefetched       map[string][]string // the names of children by parent, without the leaves; nil unless prefetch has succeeded
}

// listing is the outcome of a getChildren.
type listing struct {
	names      []string
	dataLength int32 // unknown after prefetch
	err        error
}

// prefetch lists a whole subtree with one request, if the server supports that. Such a list silently omits unreadable
// znodes, so it is used only if its length matches the descendant count at the same zxid. After an error, the walk meets that
// error itself, or does without the list.
func (l *lister) prefetch(root string) {
	conn, err := l.Wait(l.ctx)
	if err != nil || l.setsWatches {
		return
	}
	l.features, _ = conn.Features(l.ctx)
	if l.features&wire.FeatureGetChildrenRecursive == 0 {
		return
	}
	count, err := conn.AllChildrenNumber(l.ctx, root)
	if err != nil || count == 0 || count > maxPrefetch {
		return
	}
	countedAt := conn.LastZxid()
	below, err := conn.ListRecursive(l.ctx, root, count+1)
	mayHideZnodes := conn.LastZxid() != countedAt && !l.noticesOmissions // a new znode may make up for an unreadable one
	if err != nil || len(below) != count || mayHideZnodes {
		return
	}
	l.prefetched = map[string][]string{}
	for _, p := range below {
		parent, name := wire.SplitPath(p)
		l.prefetched[parent] = append(l.prefetched[parent], name)
	}
}

// walk visits root and its descendants depth first.
func (l *lister) walk(root string, visit func(path string, z listing) error) error {
	if _, err := l.Wait(l.ctx); err != nil {
		return zkCliError(err, root)
	}
	batchSize := walkBatchSize
	if l.prefetched != nil {
		batchSize = 1 // reading ahead would only take memory
	}
	err := treewalk.Walk(&treewalk.Entry[listing]{Path: root}, batchSize, l.read, func(e *treewalk.Entry[listing]) error {
		return visit(e.Path, e.Value)
	})
	return zkCliError(err, root)
}

func (l *lister) read(batch []*treewalk.Entry[listing]) error {
	if l.prefetched != nil {
		l.addChildren(batch[0], l.prefetched[batch[0].Path])
		return l.ctx.Err()
	}
	return treewalk.Pipeline(l.ctx, l.Session, batch, func(e *treewalk.Entry[listing]) []wire.Request {
		return []wire.Request{&wire.GetChildren{Path: e.Path, Watch: l.setsWatches, WithStat: true}}
	}, func(e *treewalk.Entry[listing], reply client.Reply) {
		var body wire.Body
		body, e.Value.err = reply.Body()
		if list, ok := body.(*wire.NamesStatReply); ok {
			e.Value.dataLength = list.Stat.DataLength
			l.addChildren(e, list.Names)
		}
	})
}

func (l *lister) addChildren(e *treewalk.Entry[listing], names []string) {
	if l.sortsNames {
		slices.Sort(names)
	}
	e.Value.names = names
	for _, name := range names {
		e.AddChild(name)
	}
}

// breadthFirst returns root and all paths below it in zkCli's order, which shows in the watch events of a deletion.
func (l *lister) breadthFirst(root string) ([]string, error) {
	var levels [][]string
	err := l.walk(root, func(path string, z listing) error {
		level := strings.Count(strings.TrimSuffix(path, "/"), "/") - strings.Count(strings.TrimSuffix(root, "/"), "/")
		if level == len(levels) {
			levels = append(levels, nil)
		}
		levels[level] = append(levels[level], path)
		return zkCliError(z.err, path)
	})
	return slices.Concat(levels...), err
}

package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
	"troupe/wire/schema"
)

// gapMargin is added to the versions and the sequence counter of a restored znode that may have been deleted during a
// gap in the log, so that restored counters do not repeat values that clients have seen.
const gapMargin = 1_000_000

// SubtreeSelection names a subtree of a backup.
type SubtreeSelection struct {
	Target      RecoveryTarget
	Path        string
	RestorePath string // the destination path; equal to Path for a restore in place
	// ChangedSince, if not 0, is a zxid of the running ensemble. ExtractedSubtree.History then has the changes since, but only
	// from a source that is known to be that ensemble's history: another one's zxids say nothing about it.
	ChangedSince wire.Zxid
	// Undo, unless zero, selects only the znodes that this change has touched. Target must be the zxid before it.
	Undo ChangeRange
	// UndoesLaterChanges means that the undo overwrites later changes, and so may have to create more ancestors.
	UndoesLaterChanges bool
}

// ReplayTree is a tree on which a log is replayed. It may lack what neither the records nor the selection read.
type ReplayTree interface {
	znode.View
	AppliedZxid() wire.Zxid
	ApplyTxn(r *schema.Record, txn *znode.Txn, events []znode.Event) []znode.Event
}

// ExtractedSubtree is a subtree as it was at the recovery target.
type ExtractedSubtree struct {
	// Nodes have their paths below SubtreeSelection.RestorePath. Their versions and sequence counters are raised past
	// all values that the znodes have had since the recovery target.
	Nodes                  []subtree.Node
	Zxid                   wire.Zxid
	Time                   time.Time     // time of the last transaction
	BackupEndsBeforeTarget bool          // the requested time is after the last known transaction
	TimeUncertainty        time.Duration // see RestoreResult.TimeUncertainty
	// LogGaps describes the parts of the log after the recovery target that were not available.
	LogGaps []string
	// History is what the log says about the time after SubtreeSelection.ChangedSince.
	History subtree.History
}

// subtreeExtraction replays the ensemble's history from a snapshot to the present. At the recovery target it copies the
// subtree, and from then on it tracks the highest versions and sequence counters of the copied znodes.
type subtreeExtraction struct {
	SubtreeSelection
	ExtractedSubtree
	tree          ReplayTree
	change        *changeExtraction              // nil unless this is an undo
	pastTarget    func(next *schema.Record) bool // reports whether a record is after the recovery target
	index         map[string]int                 // index into Nodes, by source and destination path; nil until capture
	missesChanges bool                           // a gap ends after ChangedSince
	damage        error                          // why the replay stopped between the recovery target and the end of the backup
}

func newSubtreeExtraction(q SubtreeSelection) *subtreeExtraction {
	x := &subtreeExtraction{SubtreeSelection: q}
	if q.Undo.First != 0 {
		x.change = newChangeExtraction(x)
	}
	return x
}

// ExtractSubtree reads a subtree from a backup. With cfg or o.Listed, it continues with the WAL of that running ensemble,
// so the recovery target may lie after the end of the backup.
func (s *Store) ExtractSubtree(ctx context.Context, q SubtreeSelection, cfg *config.Config, o Options) (*ExtractedSubtree, error) {
	defer s.Progress.Stop()
	m, err := read(s)
	if err != nil {
		return nil, err
	}
	moment, err := m.resolveTarget(s, q.Target)
	if err != nil {
		return nil, err
	}
	x := newSubtreeExtraction(q)
	x.TimeUncertainty = moment.uncertainty
	x.pastTarget = func(r *schema.Record) bool { return Zxid(r.Zxid) > moment.zxid }
	if moment.afterEnd {
		x.pastTarget = func(r *schema.Record) bool { return Zxid(r.Zxid) > moment.zxid && r.Time > q.Target.Time.UnixMilli() }
	}
	if err := x.replay(s, m, min(moment.zxid, m.Zxid)); err != nil {
		return nil, err
	}
	unread := errors.New("cannot fetch transactions newer than the backup from the running servers: pass a zoo.cfg or --context")
	if o.canReachServers(cfg) && x.damage == nil { // the servers' log applies only to the tree at the end of the backup
		s.Progress.Start("Reading the servers' log", 0, "")
		var tail []logPoint
		unread = fetchLogTail(ctx, s, m, cfg, o, func(r *schema.Record) error {
			if r.Zxid > x.tree.AppliedZxid() && r.Time > 0 {
				tail = append(tail, logPoint{Zxid(r.Zxid), r.Time})
			}
			return x.step(r)
		})
		if q.Target.Zxid == 0 && !q.Target.Time.IsZero() { // the clock may have stepped since the backup
			withTail, err := m.findTime(s, q.Target.Time, tail)
			if err != nil {
				return nil, err
			}
			x.TimeUncertainty = withTail.uncertainty
		}
	}
	if needed := max(moment.zxid, Zxid(q.Undo.Last)); (x.index == nil || x.change != nil) && Zxid(x.tree.AppliedZxid()) < needed {
		return nil, errors.Join(fmt.Errorf("cannot restore to zxid %v: the backup ends at %v, "+
			"and the requested zxid was not found in the running servers' transaction log either", needed, m.Zxid), x.damage, unread)
	}
	if x.index == nil {
		x.BackupEndsBeforeTarget = moment.afterEnd && unread != nil
		x.capture()
	}
	if x.change != nil {
		if err := x.change.finish(); err != nil {
			return nil, err
		}
	} else if len(x.Nodes) == 0 {
		return nil, fmt.Errorf("%w: %s did not exist at zxid %v (time %s). "+
			"Run 'troupe log' to see when the znode was deleted, then choose an earlier restore point with --zxid or --time",
			wire.NoNode, subtree.QuotePath(q.Path), x.Zxid, formatTime(x.Time))
	}
	x.endHistory()
	if unread != nil && !s.isTargetsOwn { // nothing shows that the running ensemble continues this timeline
		x.History = subtree.History{}
	}
	if x.damage != nil {
		x.recordGap(nil, fmt.Sprintf("the log after %v could not be read: %v", x.tree.AppliedZxid(), x.damage))
	} else if unread != nil {
		x.recordGap(nil, fmt.Sprintf("the servers' log after %v could not be read: %v", x.tree.AppliedZxid(), unread))
	}
	return &x.ExtractedSubtree, ctx.Err()
}

// replay loads the latest snapshot at or before the given zxid, and applies all later transactions of the backup to it.
// Damage after that zxid is no error: the replay continues with the next intact snapshot, or sets x.damage and stops.
func (x *subtreeExtraction) replay(s *Store, m *Manifest, from Zxid) error {
	if base, err := m.baseSnapshot(from); err == nil {
		s.Progress.Start("Reading the backup", m.bytes(base.Zxid, m.Zxid), progress.UnitBytes)
	}
	base, restorer, err := m.loadBase(s, from)
	if err != nil {
		return err
	}
	x.tree, x.Time = restorer.TreeAt(wire.Zxid(base.Zxid)), base.lastWriteTime()
	for {
		_, harm, err := m.replayFrom(s, base, x.step)
		at := Zxid(x.tree.AppliedZxid())
		if err != nil || harm != nil && at < from {
			return errors.Join(err, harm)
		}
		if at == m.Zxid {
			return nil
		}
		if x.index == nil {
			x.capture()
		}
		for i := 0; i < len(m.Snapshots) && base.Zxid <= at; i++ {
			next := &m.Snapshots[i]
			if next.Zxid <= at {
				continue
			}
			restorer, err = next.load(s)
			switch {
			case err == nil:
				base = next
			case errors.Is(err, errDamaged):
				harm = cmp.Or(harm, err)
			default:
				return err
			}
		}
		if base.Zxid <= at {
			x.damage = harm
			return nil
		}
		if wire.Zxid(at) < x.Undo.Last {
			return errors.Join(fmt.Errorf("cannot undo %v: the backup has no log between %v and %v", x.Undo, at, base.Zxid), harm)
		}
		x.tree = restorer.TreeAt(wire.Zxid(base.Zxid))
		x.recordGap(x.tree, fmt.Sprintf("the backup has no log between %v and %v", at, base.Zxid))
	}
}

func (x *subtreeExtraction) step(r *schema.Record) error {
	if r.Zxid <= x.tree.AppliedZxid() {
		return nil // already applied: after a failover, the next server resends the log
	}
	if x.index == nil && x.pastTarget(r) {
		x.capture()
	}
	if x.index == nil && r.Time > 0 {
		x.Time = time.UnixMilli(r.Time)
	}
	txn, _ := znode.Evaluate(x.tree, r)
	if x.change != nil && x.index != nil {
		x.change.add(r, &txn)
	}
	for _, c := range txn.Changes {
		i, tracked := x.index[c.Path]
		if !tracked {
			continue
		}
		raiseVersions(&x.Nodes[i], c.Node)
		if x.ChangedSince != 0 && r.Zxid > x.ChangedSince {
			if was, _ := x.tree.Lookup(c.Path); c.Kind == znode.ChangeDelete || was != nil && was.Aversion != c.Node.Aversion {
				x.History.Changed[c.Path] = true
			}
		}
	}
	x.tree.ApplyTxn(r, &txn, nil)
	return nil
}

// endHistory records how far the replay has come, because clients go on writing until the plan compares the znodes.
func (x *subtreeExtraction) endHistory() {
	if x.ChangedSince == 0 || x.missesChanges {
		return
	}
	x.History.End, x.History.ACLVersions = x.tree.AppliedZxid(), make(map[string]int32)
	for i := range x.Nodes {
		if z, _ := x.tree.Lookup(x.Nodes[i].Path); z != nil && z.Aversion != 0 {
			x.History.ACLVersions[x.Nodes[i].Path] = z.Aversion
		}
	}
}

// NodeOf returns the node that restores a znode's content at a path.
func NodeOf(path string, z *schema.Znode) subtree.Node {
	n := subtree.Node{Path: path}
	setContent(&n, z)
	return n
}

func setContent(n *subtree.Node, z *schema.Znode) {
	n.Data = z.Data
	n.ACL = *z.ACL
	n.Kind = z.Kind
	n.TTL = 0
	if z.Kind == wire.TTL {
		n.TTL = z.OwnerOrTTL
	}
}

// raiseVersions raises n's data version and ACL version above those of z, and its sequence counter to at least that of z.
func raiseVersions(n *subtree.Node, z *schema.Znode) {
	n.Version, n.Aversion, n.NextSequence = znode.MaxVersionCounter(n.Version, z.Version+1),
		znode.MaxVersionCounter(n.Aversion, z.Aversion+1), znode.MaxVersionCounter(n.NextSequence, z.ChildrenCreated)
}

// capture copies the selected subtree from x.tree into x.Nodes. For a restore in place it includes the ancestors, which
// may have been deleted together with the subtree.
func (x *subtreeExtraction) capture() {
	x.Zxid, x.index = x.tree.AppliedZxid(), make(map[string]int)
	x.History.Changed = make(map[string]bool)
	if z, _ := x.tree.Lookup(x.Path); z == nil || x.change != nil { // an undo copies each znode when the change touches it
		return
	}
	add := func(path, to string, ancestor bool) {
		z, _ := x.tree.Lookup(path)
		n := NodeOf(to, z)
		n.IsAboveSubtree = ancestor
		raiseVersions(&n, z)
		if to == path {
			n.Czxid = z.Czxid
		}
		if _, taken := x.index[path]; !taken { // do not overwrite an entry: the destination path may lie inside the source subtree
			x.index[path] = len(x.Nodes)
		}
		x.index[to], x.Nodes = len(x.Nodes), append(x.Nodes, n)
	}
	for up, _ := wire.SplitPath(x.Path); x.RestorePath == x.Path && len(up) > 1; up, _ = wire.SplitPath(up) {
		add(up, up, true)
	}
	for stack := []string{x.Path}; len(stack) > 0; {
		path := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		add(path, subtree.Rebase(path, x.Path, x.RestorePath), false)
		names, _ := x.tree.Children(path)
		for _, name := range names {
			if child := subtree.ChildPath(path, name); !subtree.IsSystemPath(child) {
				stack = append(stack, child)
			}
		}
	}
}

// recordGap records a gap in the log, and raises the nodes' counters to cover the missing transactions. after is the tree at the
// end of the gap, or nil if that is unknown.
func (x *subtreeExtraction) recordGap(after ReplayTree, what string) {
	x.LogGaps = append(x.LogGaps, what)
	if after == nil || after.AppliedZxid() > x.ChangedSince {
		x.missesChanges = true
		x.History.End, x.History.ACLVersions = 0, nil
	}
	for i := range x.Nodes {
		n := &x.Nodes[i]
		var z *schema.Znode
		if after != nil {
			z, _ = after.Lookup(n.Path)
		}
		if n.Path != "/" && (z == nil || z.Czxid != n.Czxid) {
			for _, counter := range []*int32{&n.Version, &n.Aversion, &n.NextSequence} {
				*counter = min(*counter, math.MaxInt32-gapMargin) + gapMargin
			}
		}
		if z != nil {
			raiseVersions(n, z)
		}
	}
}

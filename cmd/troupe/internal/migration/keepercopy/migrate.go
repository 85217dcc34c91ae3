// Package keepercopy copies a quiesced ClickHouse Keeper's tree into an empty Troupe ensemble over the client protocol.
//
//	read Keeper -> check Troupe -> write (package subtree) -> read Troupe and compare -> read Keeper again and compare
//
// Keeper is only read, so it remains available for a rollback. A run that was interrupted can be repeated.
package keepercopy

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
)

// Options are the options of a migration.
type Options struct {
	DryRun bool // check both sides, and write nothing
	// SkipEphemeral allows the migration even if Keeper has ephemeral znodes. They are never copied.
	SkipEphemeral bool
	// SequenceOverrides overrides, by path, the next sequence number of znodes whose cversion has overflowed or is about to.
	SequenceOverrides map[string]int32
	Progress          *progress.Meter
}

// Result describes a migration.
type Result struct {
	Znodes    int   `json:"znodes"` // number of znodes to copy, including the root
	Bytes     int64 `json:"bytes"`
	Ephemeral int   `json:"ephemeral_skipped"`
	Created   int   `json:"created"`
	Verified  bool  `json:"verified"`
}

// tree holds the znodes that were read from a ClickHouse Keeper.
type tree struct {
	nodes     []subtree.Node
	stats     []wire.Stat    // the Stat of each element of nodes
	index     map[string]int // position in the nodes slice, by path
	ephemeral []string
}

// Run copies Keeper's tree into Troupe, and verifies the copy. An error with the code output.PreconditionFailed means
// that nothing was written.
func Run(ctx context.Context, keeper, troupe *subtree.Conn, o Options) (r Result, err error) {
	defer o.Progress.Stop()
	source, err := read(ctx, keeper, "Reading Keeper", o.Progress)
	if err != nil {
		return r, fmt.Errorf("cannot read the znodes from ClickHouse Keeper: %w", err)
	}
	r.Znodes, r.Ephemeral = len(source.nodes), len(source.ephemeral)
	for _, n := range source.nodes {
		r.Bytes += int64(len(n.Data))
	}
	if r.Ephemeral > 0 && !o.SkipEphemeral {
		return r, output.Errorf(output.PreconditionFailed,
			"Keeper still has clients: %d ephemeral znodes exist, such as %s. Stop all ClickHouse servers and wait for their sessions "+
				"to expire, or pass --skip-ephemeral to migrate without these znodes", r.Ephemeral, subtree.QuotePath(source.ephemeral[0]))
	}
	if err := source.setCounters(o.SequenceOverrides); err != nil {
		return r, err
	}
	plan, err := source.plan(ctx, troupe, o.Progress)
	if err != nil || o.DryRun {
		return r, err
	}
	done, err := plan.Apply(ctx)
	r.Created = done.Created
	if err != nil {
		return r, fmt.Errorf("%w; run the command again to continue the migration", err)
	}
	if err := source.verifyCopy(ctx, troupe, o.Progress); err != nil {
		return r, fmt.Errorf("verification failed: %w; %s", err, startOverAdvice)
	}
	again, err := read(ctx, keeper, "Reading Keeper again", o.Progress)
	if err != nil {
		return r, fmt.Errorf("cannot re-read ClickHouse Keeper to verify the copy: %w", err)
	}
	if path := source.firstChange(again); path != "" {
		return r, fmt.Errorf("verification failed: %s has changed in Keeper during the copy. Stop all writers; %s", subtree.QuotePath(path), startOverAdvice)
	}
	r.Verified = true
	return r, nil
}

const startOverAdvice = "do not use this copy: start Troupe with empty data directories, and migrate again"

// read reads a Keeper's whole tree.
func read(ctx context.Context, keeper *subtree.Conn, stage string, meter *progress.Meter) (*tree, error) {
	meter.Start(stage, 0, "znodes")
	t := &tree{index: map[string]int{}}
	invalid := "" // a path that Troupe cannot store; Walk would mistake a znode with a non-UTF-8 name for a deleted one
	skip := func(path string) bool {
		if !wire.ValidKeeperPath(path) {
			invalid = path
		}
		return invalid != ""
	}
	err := keeper.Walk(ctx, "/", skip, func(n subtree.Node, s wire.Stat) error {
		meter.Add(1)
		if n.Kind == wire.Ephemeral {
			t.ephemeral = append(t.ephemeral, n.Path)
			return nil
		}
		t.index[n.Path] = len(t.nodes)
		t.nodes, t.stats = append(t.nodes, n), append(t.stats, s)
		return nil
	})
	if err == nil && invalid != "" {
		err = output.Errorf(output.PreconditionFailed,
			"Troupe cannot store the path %q: it has a control character, a component . or .., or bytes that are not UTF-8", invalid)
	}
	return t, err
}

// maxCounter is the highest sequential-znode counter that is copied. It leaves room for a billion more children in a
// 31-bit counter.
const maxCounter = 1 << 30

// setCounters applies the user's overrides of sequential-znode counters, and checks the other counters. Keeper does not
// expose them, but raises a znode's cversion with each increment, so cversion is an upper bound until it overflows.
func (t *tree) setCounters(given map[string]int32) error {
	for path, counter := range given {
		i, exists := t.index[path]
		if !exists {
			return output.Errorf(output.PreconditionFailed, "--counter names the znode %s, which does not exist in ClickHouse Keeper", subtree.QuotePath(path))
		}
		if lowest := t.minCounter(&t.nodes[i]); int64(counter) < lowest {
			return output.Errorf(output.PreconditionFailed,
				"--counter for %s is too low: with %d, sequence numbers could be reused. Pass a number that is above Keeper's current one, and at least %d",
				subtree.QuotePath(path), counter, lowest)
		}
		t.nodes[i].NextSequence = counter
	}
	for _, n := range t.nodes {
		if _, isGiven := given[n.Path]; !isGiven && (n.NextSequence < 0 || n.NextSequence > maxCounter) {
			return output.Errorf(output.PreconditionFailed, "cannot derive the sequence counter of %s: its cversion, %d, has overflowed or is about to. "+
				"Set the counter with --counter PATH=NUMBER, to a number above the current one. "+
				"To see the current number, create a sequential child in Keeper, then delete it", subtree.QuotePath(n.Path), n.NextSequence)
		}
	}
	return nil
}

// minCounter returns the lowest counter that the user may set for a znode. The counter must be above the numbers of the
// znode's sequential children, and not below a cversion that could be used as it is.
func (t *tree) minCounter(n *subtree.Node) (lowest int64) {
	if n.NextSequence >= 0 && n.NextSequence <= maxCounter {
		lowest = int64(n.NextSequence)
	}
	prefix := subtree.ChildPath(n.Path, "")
	consider := func(path string) {
		name, isBelow := strings.CutPrefix(path, prefix)
		// A longer run of digits is not a sequence number: ClickHouse also names znodes after hashes.
		if digits := name[len(strings.TrimRight(name, "0123456789")):]; isBelow && len(digits) == 10 && !strings.Contains(name, "/") {
			if number, err := strconv.ParseInt(digits, 10, 32); err == nil {
				lowest = max(lowest, number+1)
			}
		}
	}
	for i := range t.nodes {
		consider(t.nodes[i].Path)
	}
	for _, path := range t.ephemeral {
		consider(path)
	}
	return lowest
}

// plan checks that the Troupe ensemble is empty, or holds only an interrupted copy of this tree, and plans the
// remaining writes.
func (t *tree) plan(ctx context.Context, troupe *subtree.Conn, meter *progress.Meter) (*subtree.Plan, error) {
	notEmpty := func(path string) error {
		return output.Errorf(output.PreconditionFailed,
			"the target is not empty: Troupe already has a znode %s that was not copied from Keeper. Start Troupe with empty data directories",
			subtree.QuotePath(path))
	}
	if !troupe.DetectsContainerAndTTLNodes() { // only Troupe supports getKind, so this also catches swapped arguments
		return nil, output.Errorf(output.PreconditionFailed,
			"the target does not support the requests that a migration needs: "+
				"check that --to is a Troupe ensemble of this version, and that its keeper.features setting enables the ClickHouse Keeper extensions")
	}
	err := troupe.Walk(ctx, "/", nil, func(n subtree.Node, _ wire.Stat) error {
		if i, known := t.index[n.Path]; !known || n.Path != "/" && (n.Version != t.nodes[i].Version || !bytes.Equal(n.Data, t.nodes[i].Data)) {
			return notEmpty(n.Path)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	nodes := subtree.NodesOf(slices.Clone(t.nodes))
	plan, err := subtree.NewPlan(ctx, troupe, nodes, subtree.Options{Overwrite: true, ExactSequenceCounters: true, Progress: meter})
	if err != nil {
		return nil, err
	}
	if !plan.PreservesVersions {
		return nil, output.Errorf(output.PreconditionFailed,
			"the target cannot set the counters of sequential znodes: it is not a Troupe ensemble, or is still taking over from Apache ZooKeeper")
	}
	return plan, nil
}

// verifyCopy reads all of Troupe's tree, and returns the first difference.
func (t *tree) verifyCopy(ctx context.Context, troupe *subtree.Conn, meter *progress.Meter) error {
	meter.Start("Verifying", int64(len(t.nodes)), "znodes")
	found := 0
	err := troupe.Walk(ctx, "/", nil, func(got subtree.Node, _ wire.Stat) error {
		meter.Add(1)
		i, known := t.index[got.Path]
		if !known {
			return fmt.Errorf("znode %s exists in Troupe but is not in Keeper", subtree.QuotePath(got.Path))
		}
		found++
		if what := describeDifference(&got, &t.nodes[i]); what != "" {
			return fmt.Errorf("%s: %s", subtree.QuotePath(got.Path), what)
		}
		return nil
	})
	if err == nil && found != len(t.nodes) {
		err = fmt.Errorf("only %d of %d znodes were copied", found, len(t.nodes))
	}
	return err
}

// describeDifference says how a copy differs from the original, "" if it does not.
func describeDifference(got, want *subtree.Node) string {
	missing := func(from []wire.ACL) func(wire.ACL) bool {
		return func(a wire.ACL) bool { return !slices.Contains(from, a) }
	}
	switch {
	case !bytes.Equal(got.Data, want.Data):
		return "the data differ"
	case slices.ContainsFunc(got.ACL, missing(want.ACL)) || slices.ContainsFunc(want.ACL, missing(got.ACL)):
		return "the ACL differs"
	case got.Version != want.Version && got.Path != "/": // the root exists already, and is overwritten
		return fmt.Sprintf("version is %d, want %d", got.Version, want.Version)
	case got.NextSequence < want.NextSequence:
		return fmt.Sprintf("the sequence counter is %d, want at least %d", got.NextSequence, want.NextSequence)
	}
	return ""
}

// firstChange returns a path that was written, created or deleted between two reads of a Keeper; "" if there is none. A create or a delete
// changes the parent's Stat.
func (t *tree) firstChange(later *tree) string {
	for i, n := range later.nodes {
		if j, known := t.index[n.Path]; !known || t.stats[j] != later.stats[i] {
			return n.Path
		}
	}
	return ""
}

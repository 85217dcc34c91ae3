package procedure

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"troupe/actors/telemetry/event"
	"troupe/bench/checks"
	"troupe/bench/clients"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/cmd/chaos/internal/production"
	"troupe/wire"
	"troupe/wire/client"
)

const undoPath = "/chaos-undo"

// undoDeletion deletes a subtree, and restores it from a server's log or from the backup.
func (p *procedure) undoDeletion() error {
	if _, err := p.AwaitBackup(p.ctx); err != nil { // so that the subtree does not fall into a gap
		return err
	}
	want, err := p.createRandomSubtree()
	if err != nil {
		return err
	}
	intactAt := time.Now()
	if _, err := p.AwaitBackup(p.ctx); err != nil { // also so that the deletion has a later timestamp
		return err
	}
	err = p.WithSession(p.ctx, func(ctx context.Context, conn *client.Conn) error { return operator.DeleteSubtree(ctx, conn, undoPath) })
	if err != nil {
		return err
	}
	if err := p.restoreSubtree(intactAt); err != nil {
		return err
	}
	var got clients.Tree
	err = p.WithSession(p.ctx, func(ctx context.Context, conn *client.Conn) (err error) {
		if err := conn.Sync(ctx, "/"); err != nil {
			return err
		}
		got, err = clients.ReadTree(ctx, conn, undoPath)
		if errors.Is(err, wire.NoNode) {
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	if p.fault == "" { // only one server records the event, and a fault may kill it before it has stored that
		p.ExpectEvent(event.SubtreeRestored)
	}
	differences := checks.CompareTrees(withoutStats(want), withoutStats(got))
	return p.verifyEffect(len(differences) == 0, "restore --path", "the subtree differs: %.1000s", strings.Join(differences, "; "))
}

// createRandomSubtree replaces the subtree at undoPath in one transaction, and returns it.
func (p *procedure) createRandomSubtree() (tree clients.Tree, err error) {
	paths := []string{undoPath}
	for i := range p.rnd.IntN(500) {
		paths = append(paths, fmt.Sprint(operator.Pick(p.rnd, paths...), "/", i))
	}
	var creates []wire.Request
	for _, path := range paths {
		creates = append(creates, &wire.Create{Kind: wire.OpCreate, Path: path, Data: operator.Pick(p.rnd, nil, []byte{}, operator.RandomBytes(p.rnd, 1000)),
			ACL: operator.Pick(p.rnd, wire.OpenACL, wire.ReadACL, production.CreatorACL)})
	}
	err = p.WithSession(p.ctx, func(ctx context.Context, conn *client.Conn) (err error) {
		if err := operator.DeleteSubtree(ctx, conn, undoPath); err != nil {
			return err
		}
		if _, err := conn.Multi(ctx, creates...); err != nil {
			return err
		}
		tree, err = clients.ReadTree(ctx, conn, undoPath)
		return err
	})
	return tree, err
}

// restoreSubtree prints a plan, and runs the command on its last line.
func (p *procedure) restoreSubtree(intactAt time.Time) error {
	machine := p.rnd.IntN(len(p.Servers))
	current, err := p.AwaitBackup(p.ctx)
	if err != nil {
		return err
	}
	timeline := fmt.Sprint("--timeline=", current.Timeline)
	var plan string
	if p.rnd.IntN(3) == 0 {
		plan, err = p.planUndoByTime(machine, timeline, intactAt)
	} else {
		plan, err = p.planUndo(machine, timeline, "zoo.cfg")
	}
	if err != nil {
		return err
	}
	return p.performAdvice(machine, plan, p.SuperAuth())
}

// planUndoByTime returns the plan for the subtree as the backup has it at a time.
func (p *procedure) planUndoByTime(machine int, timeline string, at time.Time) (plan string, err error) {
	plan, err = p.RunOnTerminal(p.ctx, machine, p.SuperAuth(), "restore", "zoo.cfg", "--from", p.BackupDir(), "--path", undoPath,
		"--time", at.Format(time.RFC3339Nano))
	if asksForZxid(plan) {
		return p.planUndo(machine, timeline, "--data", p.BackupDir(), timeline)
	}
	return plan, err
}

// planUndo finds the deletion with "troupe log", and returns the plan of the command that it suggests. If a server's log
// does not have enough, it turns to the backup, whose serving timeline the flag names.
func (p *procedure) planUndo(machine int, timeline string, source ...string) (plan string, err error) {
	history, err := p.RunOnTerminal(p.ctx, machine, append([]string{"log", undoPath}, source...)...)
	if err != nil {
		return "", err
	}
	suggested, err := p.AdviceArgs(p.ctx, history)
	if err != nil {
		return "", err
	}
	if i := slices.Index(suggested, "BACKUP"); i >= 0 {
		suggested[i] = p.BackupDir()
	}
	plan, err = p.RunOnTerminal(p.ctx, machine, append([]string{p.SuperAuth()}, suggested...)...)
	if logWasTrimmed := errors.Is(err, operator.ErrCommandFailed) && !slices.Contains(suggested, p.BackupDir()); logWasTrimmed {
		return p.planUndo(machine, timeline, "--data", p.BackupDir(), timeline)
	}
	return plan, blameAdvice(err)
}

// withoutStats returns what a subtree restore preserves.
func withoutStats(tree clients.Tree) clients.Tree {
	stripped := make(clients.Tree, len(tree))
	for path, node := range tree {
		node.Stat = wire.Stat{}
		stripped[path] = node
	}
	return stripped
}

package atomicdir

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"time"

	"troupe/persistence/durable"
)

const (
	// readerGrace is how long a retired generation stays, unless it is needed as the spare.
	readerGrace = 2 * time.Second
	// spareFrom is the number of entries from which a tree has a spare generation.
	spareFrom = 2000
)

// Replace gives the directory a tree. It calls approve with the path of a directory that has the new files, before anything
// that readers see has changed, and gives up if that fails. Inspect must have been called before.
func (d *Dir) Replace(ctx context.Context, want *Tree, approve func(candidate string) error) error {
	if err := d.create(); err != nil {
		return err
	}
	if d.current != nil && d.current.lacksData { // another process has written it since the inspection
		if _, err := d.Inspect(want); err != nil {
			return err
		}
	}
	if err := d.inspectDirs(d.current); err != nil {
		return err
	}
	if err := d.removeExpired(); err != nil { // generations that cannot be removed must not pile up
		return err
	}
	g, err := d.build(ctx, want)
	if err == nil {
		err = approve(d.StorePath(g.name))
	}
	if err == nil { // a slow check leaves time to add a file
		err = d.inspectDirs(d.current)
	}
	if err == nil {
		err = d.commit(g)
	}
	if g != d.current {
		g.retiredAt = time.Time{} // nobody has seen it
		d.retired = append(d.retired, g)
	}
	return err
}

// build returns a generation with a tree, or after an error one that has to be removed.
func (d *Dir) build(ctx context.Context, want *Tree) (*generation, error) {
	if g := d.spare(); g != nil && d.inspectDirs(g) == nil && g.isReusable {
		d.retired = slices.DeleteFunc(d.retired, func(other *generation) bool { return other == g })
		if d.update(ctx, g, want) == nil {
			return g, nil
		}
		d.retired = append(d.retired, g) // a new generation does without what this one lacks, or reports the error
	}
	g := newGeneration(newName())
	return g, d.update(ctx, g, want)
}

func (d *Dir) needsSpare() bool {
	return d.current != nil && len(d.current.tree.Entries) >= spareFrom && !d.noSpare
}

// spare returns the generation that the next change is to reuse, or nil.
func (d *Dir) spare() *generation {
	if i := slices.IndexFunc(d.retired, func(g *generation) bool { return g.isReusable }); i >= 0 && d.needsSpare() {
		return d.retired[i]
	}
	return nil
}

// commit makes a generation the current one.
func (d *Dir) commit(g *generation) error {
	previous := d.current
	if previous == nil {
		previous = newGeneration("")
	}
	// What takes time comes first, so that links dangle only briefly.
	var obsolete, atTop []string
	for name := range previous.tree.without(g.tree) {
		if !g.tree.has(name) {
			obsolete = append(obsolete, name)
		}
	}
	for name := range g.tree.without(previous.tree) {
		if isAtTop(name) && !previous.tree.has(name) {
			atTop = append(atTop, name)
		}
	}
	for name := range previous.altered {
		if isAtTop(name) && g.tree.has(name) {
			atTop = append(atTop, name)
		}
	}
	d.topStamp.isSettled = false
	err := d.addLinks(atTop, previous)
	if err == nil {
		err = failure("replace", filepath.Join(d.path, currentLink), d.replaceLink(currentLink, path.Join(storeName, g.name)))
	}
	if err != nil {
		_ = d.inspectTop() // removes the new links; the next inspection reports its error
		return err
	}
	if d.current != nil {
		previous.retiredAt = time.Now()
		d.retired = append(d.retired, previous)
	}
	d.current = g
	d.linkIsLost = false
	d.noSpare = false
	for _, name := range obsolete {
		delete(d.seen, name)
		if !isAtTop(name) {
			continue
		}
		if removeErr := d.top.Remove(name); !isMissing(removeErr) && err == nil {
			err = failure("remove", filepath.Join(d.path, name), removeErr)
		}
	}
	return errors.Join(err, durable.SyncDir(d.path))
}

// addLinks creates the links for names that are new, or that another program has changed.
func (d *Dir) addLinks(names []string, previous *generation) error {
	for _, name := range names {
		var err error
		switch target := currentLink + "/" + name; {
		case !previous.tree.has(name):
			if err = d.top.Symlink(target, name); errors.Is(err, fs.ErrExist) {
				return d.foreign(name)
			}
		case !d.isOwnLink(name):
			err = d.replaceLink(name, target)
		}
		if err != nil {
			return failure("create the link", filepath.Join(d.path, name), err)
		}
	}
	return nil
}

func (d *Dir) replaceLink(name, target string) error {
	if err := d.store.Remove(newLinkName); err != nil && !isMissing(err) {
		return err
	}
	if err := d.store.Symlink(target, newLinkName); err != nil {
		return err
	}
	return d.top.Rename(path.Join(storeName, newLinkName), name)
}

// Tidy removes the generations that readers have had time to leave, and prepares the spare of a large tree.
func (d *Dir) Tidy(ctx context.Context) error {
	if !d.isAttached() {
		return nil
	}
	if err := d.removeExpired(); err != nil {
		return err
	}
	switch spare := d.spare(); {
	case !d.needsSpare(), d.current.lacksData, len(d.current.altered) > 0:
	case spare != nil && (spare.tree == d.current.tree || !spare.isExpired()):
	default:
		// Without a spare, the next change is only slower, and reports the cause if that persists.
		g, err := d.build(ctx, d.current.tree)
		d.noSpare = err != nil
		d.retired = append(d.retired, g)
	}
	return nil
}

func (g *generation) isExpired() bool { return time.Since(g.retiredAt) >= readerGrace }

func (d *Dir) removeExpired() error {
	spare := d.spare()
	return d.removeRetired(func(g *generation) bool { return g != spare && g.isExpired() })
}

func (d *Dir) removeRetired(isDue func(*generation) bool) (err error) {
	d.retired = slices.DeleteFunc(d.retired, func(g *generation) bool {
		if !isDue(g) || d.linkTarget(currentLink) == path.Join(storeName, g.name) {
			return false
		}
		isGone, removeErr := d.remove(g)
		if err == nil {
			err = removeErr
		}
		return isGone
	})
	return err
}

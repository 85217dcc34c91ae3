package recipecmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/data/atomicdir"
	"troupe/cmd/troupe/internal/data/livetree"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire/recipe"
)

// namesDirectory reports whether the user has asked for a directory. The znodes have no say, because a znode that has no
// children now may get some.
func namesDirectory(path string) bool {
	info, err := os.Stat(path)
	return strings.HasSuffix(path, "/") || err == nil && info.IsDir()
}

func (m *mirrorCommand) prepareDirectory(cmd *cobra.Command) (err error) {
	if err := m.resolve(cmd); err != nil {
		return err
	}
	d := &mirroredDirectory{path: m.destination, commands: m.commands, notef: m.commands.notef, noted: map[string]bool{},
		isPrivate: m.hasCredentials() && m.mode == 0}
	d.dir, err = atomicdir.Open(d.path, atomicdir.Options{Mode: fs.FileMode(m.mode), IsPrivate: d.isPrivate, CopyAttributes: d.copyAttributes})
	if errors.Is(err, atomicdir.ErrForeign) {
		return fmt.Errorf("%w; move it away, or pass an empty or new directory", err)
	}
	if err != nil {
		return err
	}
	m.mirrored = d
	m.files = newSubtreeFiles(m.path)
	isWholeTree := m.path == "/" && m.target.Chroot == ""
	m.subtree = livetree.New(m.path, func(path string) bool { return isWholeTree && subtree.IsSystemPath(path) })
	m.options = append(m.options, recipe.WithEventListener(m.subtree.OnEvent))
	return nil
}

// mirroredDirectory is the directory of the mirror command.
type mirroredDirectory struct {
	path      string
	dir       *atomicdir.Dir
	commands  *mirrorCommands
	notef     func(format string, args ...any)
	isPrivate bool

	drift drift
	noted map[string]bool // the losses of attributes that were reported
}

func (d *mirroredDirectory) write(ctx context.Context, update fileUpdate) error {
	changed, err := d.dir.Inspect(update.tree)
	if err != nil {
		return d.explain(err)
	}
	d.drift.observe(changed == "", d.drift.content, time.Now())
	switch {
	case d.dir.Has(update.tree):
		d.commands.rejected = rejection{}
		d.drift.setCurrent(update.content, time.Now())
		return nil
	case d.commands.rejected.concerns(update.content) && d.commands.rejected.isPausing():
		return d.commands.rejected.err
	case d.drift.delays(update.content, time.Now()):
		return fmt.Errorf("%w %s, perhaps the reload command, so %s is left as it is for %v", errContested, changed, d.path, d.drift.pause)
	}
	isNew := d.dir.IsEmpty() && !d.drift.known
	err = d.dir.Replace(ctx, update.tree, func(candidate string) error {
		if err := d.commands.runCheck(ctx, candidate, update.content); err != nil {
			return err
		}
		return d.commands.announceChange(d.reloadMarker())
	})
	switch {
	case err != nil:
		return d.explain(err)
	case isNew && d.isPrivate:
		d.notef("the files in %s are created with mode 0600, because this command has credentials; pass --mode to let other users read them", d.path)
	case d.drift.detected:
		d.notef("%s was changed or deleted by another program, and is restored; change the znodes instead", changed)
	}
	d.drift.setCurrent(update.content, time.Now())
	d.commands.failedReload = commandFailure{}
	return nil
}

func (d *mirroredDirectory) explain(err error) error {
	if errors.Is(err, atomicdir.ErrForeign) {
		return fmt.Errorf("%w, so %s is left as it is until you move that away", err, d.path)
	}
	return err
}

// copyAttributes cannot fall back on overwriting, as for one file, which would show a part of a change.
func (d *mirroredDirectory) copyAttributes(replacement, original *os.File) error {
	lost, err := copyAttributes(replacement, original)
	lost.what = slices.DeleteFunc(lost.what, func(what string) bool { return what == lostHardLinks }) // those of other generations
	if len(lost.what) > 0 && !d.noted[lost.String()] {
		d.noted[lost.String()] = true
		d.notef("a file in %s is replaced, and loses %v, which this user cannot set", d.path, lost)
	}
	return err
}

// hold has nothing to do, because the next write finds the local changes.
func (d *mirroredDirectory) hold() {}

func (d *mirroredDirectory) tidy(ctx context.Context) error { return d.explain(d.dir.Tidy(ctx)) }

func (d *mirroredDirectory) hasContent() bool { return !d.dir.IsEmpty() }

func (d *mirroredDirectory) reloadMarker() string { return d.dir.StorePath("reload-pending") }

func (d *mirroredDirectory) close() {
	if err := d.dir.Close(); err != nil {
		d.notef("earlier files are left behind: %v", err)
	}
}

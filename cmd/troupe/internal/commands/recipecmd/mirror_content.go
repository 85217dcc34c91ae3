package recipecmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/data/atomicdir"
	"troupe/wire"
	"troupe/wire/recipe"
)

// These are the reasons to leave the file as it is until the znodes change.
var (
	errNoZnode             = errors.New("the znode does not exist")
	errTooFewInstances     = errors.New("too few instances")
	errUnreadableInstances = fmt.Errorf("the list would lack unreadable instances (%w)", wire.NoAuth)
)

// fileUpdate is the content that the file should have, or why it is unknown.
type fileUpdate struct {
	content []byte          // for a directory, a number that differs for each new tree
	tree    *atomicdir.Tree // only for a directory
	warning string          // why the content is empty or incomplete, if that has to be reported
	err     error
	// errIfFilled is the error to use if the file is not empty, for a content that must not replace another.
	errIfFilled error
}

// updates yields the content that the file should have, at once and after each change.
func (m *mirrorCommand) updates(ctx context.Context, cmd *cobra.Command, client *recipe.Client) iter.Seq[fileUpdate] {
	if m.subtree != nil {
		return m.treeUpdates(ctx, client)
	}
	return func(yield func(fileUpdate) bool) {
		if m.instances {
			for service, err := range client.WatchService(ctx, m.path) {
				update := fileUpdate{err: err}
				if err == nil {
					update = m.listUpdate(cmd, service)
				}
				if !yield(update) {
					return
				}
			}
			return
		}
		for value, err := range client.WatchValue(ctx, m.path) {
			update := fileUpdate{err: err}
			if err == nil {
				update = m.valueUpdate(ctx, client, value)
			}
			if !yield(update) {
				return
			}
		}
	}
}

func (m *mirrorCommand) keepFile(reason error) fileUpdate {
	return fileUpdate{err: fmt.Errorf("%s: %w, so %s is left as it is", m.path, reason, m.destination)}
}

func (m *mirrorCommand) valueUpdate(ctx context.Context, client *recipe.Client, value recipe.Value) fileUpdate {
	switch {
	case !value.Exists:
		return m.keepFile(errNoZnode)
	case len(value.Data) == 0 && m.mirrored.hasContent():
		return fileUpdate{warning: fmt.Sprintf("%s has no data, so %s is now empty", m.path, m.destination)}
	case len(value.Data) == 0 && hasChildren(ctx, client, m.path):
		return fileUpdate{warning: fmt.Sprintf("%s has children but no data, so the file %s is empty; for a directory, delete it and pass %s/",
			m.path, m.destination, m.destination)}
	}
	return fileUpdate{content: value.Data}
}

// hasChildren is only for advice, so it reports false if the answer is slow.
func hasChildren(ctx context.Context, client *recipe.Client, path string) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	conn, err := client.Conn(ctx)
	if err != nil {
		return false
	}
	stat, err := conn.Exists(ctx, path, false)
	return err == nil && stat.NumChildren > 0
}

// listUpdate takes a missing path for an empty list only if the path has existed: the servers delete it after its last
// instance, but it may also be mistyped.
func (m *mirrorCommand) listUpdate(cmd *cobra.Command, service recipe.Service) fileUpdate {
	m.pathSeen = m.pathSeen || service.Exists
	lines := m.render(cmd, service)
	tooFew := len(lines) < m.minInstances
	switch {
	case !m.pathSeen && tooFew:
		return m.keepFile(errNoZnode)
	case !m.pathSeen:
		return fileUpdate{warning: fmt.Sprintf("%s does not exist, so the list in %s is empty", m.path, m.destination),
			errIfFilled: m.keepFile(errNoZnode).err}
	case len(service.Unreadable) > 0 && (m.once || len(lines) == 0):
		return m.keepFile(errUnreadableInstances)
	case tooFew && len(lines) == 0:
		return m.keepFile(fmt.Errorf("%w (the list is empty, and --min-instances is %d)", errTooFewInstances, m.minInstances))
	case tooFew:
		return m.keepFile(fmt.Errorf("%w (%d, and --min-instances is %d)", errTooFewInstances, len(lines), m.minInstances))
	case len(lines) == 0:
		return fileUpdate{warning: fmt.Sprintf("%s has no instances, so the list in %s is empty; --min-instances 1 would keep the last list",
			m.path, m.destination)}
	}
	return fileUpdate{content: []byte(strings.Join(lines, ""))}
}

// instanceFields is the argument of --template.
type instanceFields struct{ Name, Data string }

// render returns the sorted lines of the instances. One instance's data cannot add lines, or keep the others out of the file.
func (m *mirrorCommand) render(cmd *cobra.Command, service recipe.Service) (lines []string) {
	reported := m.leftOut
	m.leftOut = map[string]bool{}
	leaveOut := func(name string, reason error) {
		warning := fmt.Sprintf("leaving out the instance %s: %v", name, reason)
		if !reported[warning] {
			notef(cmd, "%s", warning)
		}
		m.leftOut[warning] = true
	}
	for _, name := range service.Unreadable {
		leaveOut(name, errors.New("its ACL forbids reading it"))
	}
	for _, instance := range service.Instances {
		data := string(bytes.TrimRight(instance.Data, "\r\n"))
		var line strings.Builder
		err := m.template.Execute(&line, instanceFields{instance.Name, data})
		addsLines := strings.Count(line.String(), "\n") > strings.Count(m.templateText, "\n")
		if err == nil && (addsLines || !utf8.ValidString(line.String()) || strings.ContainsFunc(line.String(), isControlOtherThanTabOrNewline)) {
			err = errors.New("its data are not one line of text")
		}
		if err != nil {
			leaveOut(instance.Name, err)
			continue
		}
		lines = append(lines, line.String()+"\n")
	}
	slices.Sort(lines)
	return lines
}

func isControlOtherThanTabOrNewline(r rune) bool {
	return unicode.IsControl(r) && r != '\t' && r != '\n'
}

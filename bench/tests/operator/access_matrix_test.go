//go:build integration

package operator

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
)

var update = flag.Bool("update", false, "regenerate the access matrix in the manual")

// callerGroups are the groups of callers that the manual defines. A cell has the first one that fits.
var callerGroups = []struct {
	name string
	has  func(*caller) bool
}{
	{"everybody", func(*caller) bool { return true }},
	{"nobody", func(*caller) bool { return false }},
	{"super users", func(c *caller) bool { return c.isSuperUser }},
	{"administrators", func(c *caller) bool { return c.isAdministrator }},
	{"clients", func(c *caller) bool { return c.isAdministrator || c.isAdmitted }},
	{"users", func(c *caller) bool { return c.isAdministrator || c.isAdmitted && !c.isUnknown }},
	{"readers", func(c *caller) bool { return c.isAdministrator || c.readsHidden }},
	{"certificate holders", func(c *caller) bool { return c.certificate != "" }},
}

// accessMatrix has a cell for each endpoint and protection.
type accessMatrix struct{ columns []*matrixColumn }

type matrixColumn struct {
	name      string
	endpoints []string // each is a kind, a colon and a name
	cells     map[string]string
}

func (m *accessMatrix) addColumn(name string) *matrixColumn {
	c := &matrixColumn{name: name, cells: map[string]string{}}
	m.columns = append(m.columns, c)
	return c
}

// set names the group of the callers whom an endpoint serves.
func (m *matrixColumn) set(w *accessWalk, endpoint string, serves func(*caller) bool) {
	if m == nil {
		return
	}
	callers := w.callers
	if endpoint == "console: log in with a password" {
		callers = slices.DeleteFunc(slices.Clone(callers), func(c *caller) bool { return c.auth == "" })
	}
	namesOf := func(has func(*caller) bool) (names []string) {
		for _, c := range callers {
			if has(c) {
				names = append(names, c.name)
			}
		}
		return names
	}
	served := namesOf(serves)
	for _, group := range callerGroups {
		if !slices.Equal(namesOf(group.has), served) {
			continue
		}
		if earlier, isSet := m.cells[endpoint]; !isSet {
			m.endpoints = append(m.endpoints, endpoint)
		} else if earlier != group.name {
			w.t.Errorf("the routes of %q serve both %s and %s", endpoint, earlier, group.name)
		}
		m.cells[endpoint] = group.name
		return
	}
	w.t.Errorf("%s serves %q, want one of the manual's groups", endpoint, served)
}

// text returns the matrix in Markdown. Endpoints of one kind with equal cells share a row.
func (m *accessMatrix) text() string {
	type row struct{ kind, cells string }
	var rows []row
	names := map[row][]string{}
	for _, endpoint := range m.columns[0].endpoints {
		kind, name, _ := strings.Cut(endpoint, ": ")
		r := row{kind: kind}
		for _, c := range m.columns {
			r.cells += " " + c.cells[endpoint] + " |"
		}
		if names[r] == nil {
			rows = append(rows, r)
		}
		names[r] = append(names[r], name)
	}
	var b strings.Builder
	b.WriteString("| endpoint |")
	for _, c := range m.columns {
		b.WriteString(" " + c.name + " |")
	}
	b.WriteString("\n|---|" + strings.Repeat("---|", len(m.columns)) + "\n")
	for _, r := range rows {
		separator := ", "
		if r.kind == "console" { // its names have commas
			separator = "; "
		}
		fmt.Fprintf(&b, "| %s: %s |%s\n", r.kind, strings.Join(names[r], separator), r.cells)
	}
	return b.String()
}

func (m *accessMatrix) compareWithManual(t *testing.T) {
	const file, begin = "../../../cmd/troupe/manual/access-control.md", "\n<!-- made by a test: access matrix -->\n"
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	head, rest, found := strings.Cut(string(text), begin)
	_, tail, more := strings.Cut(rest, "\n\n")
	if !found || !more {
		t.Fatalf("cannot find the access matrix in %s", file)
	}
	want := head + begin + m.text() + "\n" + tail
	if *update {
		require.NoError(t, os.WriteFile(file, []byte(want), 0o644))
	} else if string(text) != want {
		t.Errorf("%s has an outdated access matrix; want:\n%s", file, m.text())
	}
}

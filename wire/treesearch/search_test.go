//go:build integration

package treesearch_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treesearch"
)

// tree is a server with one client.
type tree struct {
	t    *testing.T
	conn *client.Conn
}

func newTree(t *testing.T) tree {
	conn, err := client.Dial(t.Context(), client.Options{Servers: []string{inmemory.Start(t).Addr()}, SessionTimeout: time.Minute})
	require.NoError(t, err)
	t.Cleanup(conn.Abandon)
	tr := tree{t: t, conn: conn}
	tr.create("/t", "")
	return tr
}

func (tr tree) create(path, data string) {
	_, err := tr.conn.Create(tr.t.Context(), path, []byte(data), wire.OpenACL, wire.ModePersistent)
	require.NoError(tr.t, err)
}

// createFamily returns the paths of a new parent and its children, in order.
func (tr tree) createFamily(parent string, children int) []string {
	tr.create(parent, "")
	paths := []string{parent}
	var ops []wire.Request
	for i := range children {
		paths = append(paths, fmt.Sprintf("%s/%03d", parent, i))
		ops = append(ops, &wire.Create{Kind: wire.OpCreate, Path: paths[i+1], ACL: wire.OpenACL})
	}
	_, err := tr.conn.Multi(tr.t.Context(), ops...)
	require.NoError(tr.t, err)
	return paths
}

// run searches below /t, and returns each match as its path followed by its excerpt.
func (tr tree) run(ctx context.Context, s treesearch.Search, onMatch func(path string) error) (found []string, _ treesearch.Totals, _ error) {
	s.Root = "/t"
	if s.OnProgress == nil {
		s.OnProgress = func(treesearch.Totals) error { return nil }
	}
	s.OnMatch = func(m treesearch.Match) error {
		found = append(found, strings.TrimSpace(m.Path+" "+m.Excerpt))
		return onMatch(m.Path)
	}
	totals, err := s.Run(ctx, tr.conn)
	return found, totals, err
}

func carryOn(string) error { return nil }

func gzipped(t *testing.T, text string) string {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write([]byte(text))
	require.NoError(t, errors.Join(err, w.Close()))
	return packed.String()
}

func TestSearch_MatchesNamesAndContent(t *testing.T) {
	tr := newTree(t)
	tr.create("/t/a.xml", "host=db1\n\x00\xffport=1")
	tr.create("/t/a.xml.old", gzipped(t, "host=DB1"))
	tr.create("/t/db1", "\x1f\x8b no gzip İÄ")
	tr.create("/t/dubbo%3A%2F%2Fh%3Fside", strings.Repeat("<", 30)+"far"+strings.Repeat(">", 200))
	for _, c := range []struct {
		query treesearch.Query
		want  string
	}{
		{treesearch.Query{Name: ".xml"}, "/t/a.xml,/t/a.xml.old"},
		{treesearch.Query{Name: "*.xml"}, "/t/a.xml"},
		{treesearch.Query{Name: "?b?"}, "/t/db1"},
		{treesearch.Query{Name: "t"}, "/t"},
		{treesearch.Query{Name: "//h?side"}, "/t/dubbo%3A%2F%2Fh%3Fside"},
		{treesearch.Query{Name: "/t"}, "/t"},
		{treesearch.Query{Name: "t/db"}, "/t/db1"},
		{treesearch.Query{Name: "/t/*.xml"}, "/t/a.xml"},
		{treesearch.Query{Name: "/other/t/db1"}, ""},
		{treesearch.Query{Name: "%3A"}, "/t/dubbo%3A%2F%2Fh%3Fside"},
		{treesearch.Query{Content: "db1"}, "/t/a.xml host=db1 port=1"},
		{treesearch.Query{Content: "d.1"}, ""},
		{treesearch.Query{Content: "İä", IgnoreCase: true}, "/t/db1 no gzip İÄ"},
		{treesearch.Query{Content: "far"}, "/t/dubbo%3A%2F%2Fh%3Fside …" + strings.Repeat("<", 20) + "far" + strings.Repeat(">", 97) + "…"},
		{treesearch.Query{Name: "old", Content: "dB1", IgnoreCase: true}, "/t/a.xml.old host=DB1"},
		{treesearch.Query{Name: "DB1", Content: "dB1", IgnoreCase: true, Either: true}, "/t/a.xml host=db1 port=1,/t/a.xml.old host=DB1,/t/db1"},
	} {
		found, totals, err := tr.run(t.Context(), treesearch.Search{Query: c.query}, carryOn)
		if strings.Join(found, ",") != c.want || totals != (treesearch.Totals{Searched: 5, Matches: len(found)}) || err != nil {
			t.Errorf("%+v finds %q, %+v, %v; want %s", c.query, found, totals, err, c.want)
		}
	}
}

func TestSearch_CountsWhatItCannotRead(t *testing.T) {
	tr := newTree(t)
	tr.create("/t/bomb", gzipped(t, strings.Repeat("x", 8<<20)+"needle"))
	tr.create("/t/largest", gzipped(t, strings.Repeat("x", 8<<20)))
	tr.create("/t/cut", gzipped(t, "needle")[:12])
	tr.create("/t/private", "needle")
	tr.create("/t/private/child", "needle")
	tr.create("/t/public", "needle")
	hide := func(path string) {
		_, err := tr.conn.SetACL(t.Context(), path, []wire.ACL{{Perms: wire.PermAdmin, ID: wire.OpenACL[0].ID}}, -1)
		require.NoError(t, err)
	}
	hide("/t/private")
	search := treesearch.Search{Content: "needle"}
	found, totals, err := tr.run(t.Context(), search, carryOn)
	if want := (treesearch.Totals{Searched: 6, Matches: 1, Unreadable: 3}); totals != want || err != nil || found[0] != "/t/public needle" {
		t.Errorf("got %q, %+v, %v; want /t/public and %+v", found, totals, err, want)
	}
	hide("/t")
	if found, _, err := tr.run(t.Context(), search, carryOn); len(found) > 0 || !errors.Is(err, wire.NoAuth) {
		t.Errorf("below an unreadable root: got %q, %v; want NoAuth", found, err)
	}
}

func TestSearch_VisitsInOrderUpToItsLimit(t *testing.T) {
	tr := newTree(t)
	all := slices.Concat([]string{"/t"}, tr.createFamily("/t/a", 64), tr.createFamily("/t/b", 65), tr.createFamily("/t/b/x", 200), tr.createFamily("/t/c", 1))
	for limit, want := range map[int]int{0: len(all), 1: 1, 150: 150, len(all): len(all)} {
		found, totals, err := tr.run(t.Context(), treesearch.Search{Limit: limit}, carryOn)
		if !slices.Equal(found, all[:want]) || totals.Limited != (want < len(all)) || err != nil {
			t.Errorf("limit %d: got %q, %+v, %v; want the first %d", limit, found, totals, err, want)
		}
	}
}

// A search that had read ahead, and so held both lists in memory, would miss the changes.
func TestSearch_ListsAWideZnodeOnlyInItsTurn(t *testing.T) {
	tr := newTree(t)
	want := slices.Concat([]string{"/t"}, tr.createFamily("/t/a", 100)[:100], tr.createFamily("/t/b", 100), []string{"/t/b/new"})
	found, _, err := tr.run(t.Context(), treesearch.Search{}, func(path string) error {
		if path != "/t/a/000" {
			return nil
		}
		tr.create("/t/b/new", "")
		return tr.conn.Delete(t.Context(), "/t/a/099", -1)
	})
	if !slices.Equal(found, want) || err != nil {
		t.Errorf("got %q, %v; want %q", found, err, want)
	}
}

func TestSearch_ReportsWhyItEndsEarly(t *testing.T) {
	tr := newTree(t)
	tr.createFamily("/t/a", 200)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	errGone := errors.New("the reader is gone")
	if _, _, err := tr.run(ctx, treesearch.Search{OnProgress: func(treesearch.Totals) error { return errGone }}, carryOn); err != errGone {
		t.Errorf("after a failure of OnProgress: got %v, want %v", err, errGone)
	}
	if _, _, err := tr.run(ctx, treesearch.Search{}, func(string) error { cancel(); return nil }); !errors.Is(err, context.Canceled) {
		t.Errorf("after a cancellation: got %v, want %v", err, context.Canceled)
	}
	require.NoError(t, tr.conn.Sync(t.Context(), "/"))
	if _, _, err := tr.run(t.Context(), treesearch.Search{}, func(string) error { tr.conn.Abandon(); return nil }); err == nil {
		t.Error("a search without a connection has succeeded")
	}
}

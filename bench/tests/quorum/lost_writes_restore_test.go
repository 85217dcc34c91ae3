//go:build integration

package quorum

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers/alarms"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// apply writes lines such as "set /a 1" through a server.
func (e *ensemble) apply(server int, lines ...string) {
	e.Helper()
	c := e.session(server, waitTimeout)
	for _, line := range lines {
		words := append(strings.Fields(line), "")
		var err error
		switch path, data := words[1], []byte(words[2]); words[0] {
		case "create":
			_, err = c.Create(e.ctx, path, data, wire.OpenACL, wire.ModePersistent)
		case "set":
			_, err = c.Set(e.ctx, path, data, -1)
		default:
			err = c.Delete(e.ctx, path, -1)
		}
		require.NoError(e.T, err)
	}
	require.NoError(e.T, c.Close(e.ctx))
}

func TestLostWrites_ThePrintedCommandUndoesNoLaterWrite(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, append(alarms.OfReplacedLog, "writes_lost")...)
	e := plan(t, mesh.Spec{})
	e.up()
	e.apply(0, "create /a", "create /a/lost old", "create /a/later old", "create /a/both old", "create /a/gone old", "create /a/set-and-gone old",
		"create /a/lost-delete old", "create /jobs", "create /untouched", "create /untouched/gone")
	e.wantEqualTrees()
	e.stop(0, 1, 2)
	yesterday := t.TempDir()
	require.NoError(t, os.CopyFS(filepath.Join(yesterday, "data"), os.DirFS(e.data(2))))
	e.up(0, 2)
	e.apply(0, "set /a/lost lost", "set /a/both lost", "set /a/set-and-gone lost", "delete /a/lost-delete", "create /a/new lost", "create /a/new/child lost",
		"create /a/twice lost", "create /jobs/done lost", "create /top lost")
	e.stop(0, 2)
	e.replaceData(2, yesterday)
	e.up(1, 2)
	e.apply(1, "set /a/later later", "set /a/both later", "delete /a/gone", "delete /a/set-and-gone", "create /a/twice later",
		"create /jobs/done later", "delete /jobs/done", "delete /untouched/gone", "create /other later")
	e.up(0)

	command := e.awaitMatch(1, "`troupe (restore .*?)`")[1]
	for range 2 { // the command may be repeated
		out, err := e.troupe(strings.Fields(command)...)
		var conflicts []string
		for _, match := range regexp.MustCompile(`(?m)^ +conflict +(\S+):`).FindAllStringSubmatch(out, -1) {
			conflicts = append(conflicts, match[1])
		}
		slices.Sort(conflicts)
		if want := []string{"/a/both", "/a/lost-delete", "/a/set-and-gone", "/a/twice", "/jobs/done"}; err == nil || !slices.Equal(conflicts, want) {
			t.Errorf("the conflicts are %q, error %v; want %q and a failure:\n%s", conflicts, err, want, out)
		}
		e.wantValues("", map[string]string{"/a/lost": "lost", "/a/new": "lost", "/a/new/child": "lost", "/top": "lost",
			"/a/later": "later", "/a/both": "later", "/a/twice": "later", "/other": "later", "/a/lost-delete": "old"})
		tree := e.wantEqualTrees()
		for _, path := range []string{"/a/gone", "/a/set-and-gone", "/jobs/done", "/untouched/gone"} {
			if _, exists := tree[path]; exists {
				t.Errorf("%s has returned", path)
			}
		}
	}
}

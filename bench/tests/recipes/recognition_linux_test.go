//go:build integration

package recipes

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"maps"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"troupe/actors/actortest/logtest"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// contendersEach is how many sessions contend in each recipe of a library.
const contendersEach = 3

// checkRecognition compares the holders that Troupe names with those that the library reports, in lines "holds PATH
// SESSION". The console shows the same reply as sessions --owner-of reads.
func checkRecognition(t *testing.T, recipes, holders int, contend func(server string) *logtest.Buffer) (server string) {
	binary := servertest.TroupeBinary(t) // built before the deadline starts
	s, err := servers.Start(wait.Context(t), servers.ServerSpec{Kind: servers.Troupe, Dir: t.TempDir(), Binary: binary})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Kill()) })
	printed := contend(s.Addr)
	var reports [][]string
	wait.Until(t, "the library reports all holders", func() bool {
		reports = regexp.MustCompile(`holds (\S+) (\S+)\n`).FindAllStringSubmatch(printed.String(), -1)
		return len(reports) == holders
	})
	run := func(result any, args ...string) {
		p := troupe(t, s.Addr, append(args, "--json")...)
		p.expectExit(0, "")
		require.NoError(t, json.Unmarshal([]byte(p.output.String()), result))
	}
	var listed struct {
		Contenders []struct{ Lock, State, Session string }
	}
	wait.Until(t, "troupe locks lists all contenders", func() bool {
		run(&listed, "locks", "/r")
		return len(listed.Contenders) == recipes*contendersEach
	})
	want, got := make(map[string][]string), make(map[string][]string)
	for _, r := range reports {
		want[r[1]] = slices.Sorted(slices.Values(append(want[r[1]], r[2])))
	}
	for _, c := range listed.Contenders {
		if c.State == "holding" {
			got[c.Lock] = slices.Sorted(slices.Values(append(got[c.Lock], c.Session)))
		}
	}
	if !maps.EqualFunc(got, want, slices.Equal) {
		t.Errorf("troupe locks names the holders %v, want %v", got, want)
	}
	for path, sessions := range want {
		var owner struct{ Sessions []struct{ Session string } }
		run(&owner, "sessions", filepath.Join(s.Dir, "zoo.cfg"), "--owner-of", path)
		if len(owner.Sessions) != 1 || !slices.Contains(sessions, owner.Sessions[0].Session) {
			t.Errorf("the owner of %s is %v, want one of %v", path, owner.Sessions, sessions)
		}
	}
	return s.Addr
}

func TestRecognition_Curator(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	server := checkRecognition(t, 7, 10, func(server string) *logtest.Buffer { return &startCurator(t, "Recipes", server).output })
	troupe(t, server, "lock", "--no-wait", "/r/latch", "--", "true").expectExit(0, "") // a latch is listed, but is not waited for
}

func TestRecognition_Kazoo(t *testing.T) {
	t.Parallel()
	servertest.RequireDependency(t, exec.Command(python, "-c", "import kazoo").Run())
	checkRecognition(t, 5, 8, func(server string) *logtest.Buffer {
		return &start(t, exec.Command(python, "testdata/recipes.py", server)).output
	})
}

func TestRecognition_GoZookeeper(t *testing.T) {
	t.Parallel()
	checkRecognition(t, 1, 1, func(server string) *logtest.Buffer {
		printed := new(logtest.Buffer)
		for range contendersEach {
			conn, _, err := zk.Connect([]string{server}, 30*time.Second, zk.WithLogger(log.New(io.Discard, "", 0)))
			require.NoError(t, err)
			t.Cleanup(conn.Close)
			go func() {
				if zk.NewLock(conn, "/r/lock", zk.WorldACL(zk.PermAll)).Lock() == nil { // a waiter fails when the test ends
					fmt.Fprintf(printed, "holds /r/lock %#x\n", conn.SessionID())
				}
			}()
		}
		return printed
	})
}

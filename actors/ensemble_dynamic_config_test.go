//go:build integration

package actors

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/wire"
)

// TestEnsemble_EachConfigVersionGetsADynamicConfigFile also covers a server that was down during the change. A removed
// server keeps its own line, without which it could not start.
func TestEnsemble_EachConfigVersionGetsADynamicConfigFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	e := newEnsemble(t, 3, func(c *config.Config) {
		reconfigurable(c)
		c.SkipACL, c.VersionedList = true, filepath.Join(dir, fmt.Sprint(c.MyID, ".dynamic"))
		c.DynamicFile = filepath.Join(dir, fmt.Sprint(c.MyID, ".list"))
		data := filepath.Join(dir, fmt.Sprint("data", c.MyID))
		for path, text := range map[string]string{
			strings.TrimSuffix(c.VersionedList, ".dynamic"): fmt.Sprint("clientPort=", c.ClientPort,
				"\ninitLimit=10\nsyncLimit=5\nreconfigEnabled=true\ndataDir="+data+"\ndynamicConfigFile="+c.DynamicFile),
			filepath.Join(data, "myid"): fmt.Sprint(c.MyID), c.DynamicFile: c.List().String(),
		} {
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o640)); err != nil {
				t.Fatal(err)
			}
		}
	})
	e.startAll()
	e.leader()
	list := e.reconfig(wait.Context(t), &wire.Reconfig{Leaving: "3", ConfigID: -1})
	servers, version, _ := strings.Cut(list, "\nversion=")
	has := func(id int) {
		t.Helper()
		wait.Until(t, "the new membership has a dynamic configuration file", func() bool {
			got, err := os.ReadFile(filepath.Join(dir, fmt.Sprintf("%d.dynamic.%s", id, version)))
			named, errNamed := os.ReadFile(filepath.Join(dir, fmt.Sprintf("%d.list", id)))
			return err == nil && errNamed == nil && string(got) == servers && string(named) == servers
		})
	}
	has(1)
	has(2)
	e.stop(0)
	if err := errors.Join(os.Remove(filepath.Join(dir, "1.dynamic."+version)),
		os.WriteFile(filepath.Join(dir, "1.list"), []byte("server.1=a:1:2"), 0o640)); err != nil {
		t.Fatal(err)
	}
	e.start(0)
	has(1)
	if left, err := os.ReadFile(filepath.Join(dir, "3.list")); err != nil || !strings.Contains(string(left), "server.3=") {
		t.Errorf("the removed server's dynamic configuration = %s, %v; want it to keep its own line", left, err)
	}
}

package server

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/config"
)

// TestNeedRestart_NamesSettingsThatCannotBeReloaded checks that the warning after a SIGHUP names exactly the changed
// keys that need a restart.
func TestNeedRestart_NamesSettingsThatCannotBeReloaded(t *testing.T) {
	dir := t.TempDir()
	load := func(lines ...string) (config.Config, map[string]string) {
		t.Helper()
		path := filepath.Join(t.TempDir(), "zoo.cfg")
		if err := os.WriteFile(path, []byte("dataDir="+dir+"\nclientPort=2181\ninitLimit=10\nsyncLimit=5\n"+strings.Join(lines, "\n")), 0o600); err != nil {
			t.Fatal(err)
		}
		cfg, _, err := config.Load(path)
		if err != nil {
			t.Fatal(err)
		}
		return cfg, restartOnlyValues(path)
	}
	for _, c := range []struct{ before, after, want []string }{
		{nil, nil, nil},
		{nil, []string{"preAllocSize=7"}, nil},
		{nil, []string{"reconfigEnabled=true", "admin.idleTimeout=5", "preAllocSize=7", "request.warningthresholdms=7"},
			[]string{"admin.idleTimeout", "reconfigEnabled"}},
		{[]string{"globalOutstandingLimit=5", "maxClientCnxns=5"}, nil, []string{"globalOutstandingLimit"}},
		{nil, []string{"zookeeper.snapCount=7", "zookeeper.request.warningthresholdms=7", "zookeeper.preAllocSize=7"}, []string{"snapCount"}},
	} {
		a, before := load(c.before...)
		b, after := load(c.after...)
		b.Admin.Slow = a.Admin.Slow // the reloader applies this setting before it calls needRestart
		if got := needRestart(a, b, before, after); !slices.Equal(got, c.want) {
			t.Errorf("from %q to %q: %q, want %q", c.before, c.after, got, c.want)
		}
	}
	a, values := load()
	if err := os.WriteFile(filepath.Join(dir, "myid"), []byte("3\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	b, _ := load()
	if got := needRestart(a, b, values, values); !slices.Equal(got, []string{"myid"}) {
		t.Errorf("needRestart after a change of myid = %q, want [myid]", got)
	}
}

// Root can read any file, so the test makes every load fail with a missing zoo.cfg, and counts the attempts.
func TestWatchFiles_RetriesRefusedCredentialsAfterChmod(t *testing.T) {
	dir := t.TempDir()
	secret := filepath.Join(dir, "secret")
	if err := os.WriteFile(secret, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	r := &reloader{path: filepath.Join(dir, "zoo.cfg"), watchedFiles: []string{secret}, log: zerolog.New(&log)}
	check := func(event string, want int) {
		t.Helper()
		for range 5 {
			r.watchFiles()
		}
		if got := strings.Count(log.String(), "reload_refused"); got != want {
			t.Errorf("after %s: %d attempts to reload, want %d", event, got, want)
		}
	}
	check("the start", 1)
	if err := os.Chmod(secret, 0o640); err != nil {
		t.Fatal(err)
	}
	check("chmod", 2)
}

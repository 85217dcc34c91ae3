package config

import (
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
)

func TestWatcher_LoadsOnlyAfterAChangeOfEitherFile(t *testing.T) {
	dir := t.TempDir()
	static := filepath.Join(dir, "zoo.cfg")
	dynamic := filepath.Join(dir, "servers")
	settings := "dataDir=" + dir + "\ndynamicConfigFile=" + dynamic + "\n"
	const lines = "server.1=a:2888:3888\nserver.2=b:2888:3888\n"
	require.NoError(t, os.WriteFile(dynamic, []byte(lines), 0o600))
	w := NewWatcher(static)
	for _, step := range []struct {
		file, text string
		trusts     bool
		servers    int
	}{
		{static, settings, false, 2},
		{static, settings + "trustEmptyServers=true\n", true, 2},
		{dynamic, lines + "server.3=c:2888:3888\n", true, 3},
	} {
		require.NoError(t, os.WriteFile(step.file, []byte(step.text), 0o600))
		if c := w.Changed(); c == nil || c.TrustEmpty != step.trusts || len(c.Servers) != step.servers {
			t.Fatalf("after %+v: got %+v", step, c)
		}
	}
	if w.Changed() != nil {
		t.Error("unchanged files were loaded again")
	}
}

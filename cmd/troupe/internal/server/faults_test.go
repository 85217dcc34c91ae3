//go:build faults

package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/persistence"
	"troupe/persistence/faultfs"
	"troupe/persistence/metadata"
)

func TestFaults_RefuseUnknownCommands(t *testing.T) {
	f := &faultInjector{harmful: harmfulFaults{device: faultfs.New(1, nil)}}
	for command, want := range map[string]string{
		"":               "want disk, clock",
		"rain":           `"rain"`,
		"disk":           "want slow",
		"disk slow":      "invalid syntax",
		"disk slow -1":   "invalid syntax",
		"clock":          "invalid duration",
		"clock tomorrow": "invalid duration",
		"panic":          "want one of",
		"delay tree":     "invalid syntax",
		"delay sea 5":    `"sea"`,
		"drop frame all": "invalid syntax",
		"drop sea 1":     `"sea"`,
	} {
		if err := f.execute(parseFaultCommand(command)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", command, err, want)
		}
	}
}

// Faults that are injected into a server without a release's defenses say little about the release.
func TestFaults_KeepTheScrubAndTheHighWatermark(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir) // a socket's path must be short
	t.Setenv(faultsVariable, "faults.sock")
	f, err := newFaultInjector(0, zerolog.Nop())
	require.NoError(t, err)
	defer f.listener.Close()
	store, _, err := persistence.OpenStore(dir, "", f.storage())
	require.NoError(t, err)
	if watched, err := store.Watch(true); !watched || err != nil {
		t.Errorf("Watch = %v, %v; want true", watched, err)
	}
	require.NoError(t, store.Close())
	_, err = os.Stat(filepath.Join(dir, metadata.DirName, "high-watermark"))
	require.NoError(t, err)
}

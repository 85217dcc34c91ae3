package datadir

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
)

// layout creates a dataDir "data" and a dataLogDir "log" with the given files, or directories if they end in a slash. A
// file's content follows "=".
func layout(t *testing.T, entries string) *config.Config {
	root := t.TempDir()
	for entry := range strings.FieldsSeq(entries) {
		name, content, _ := strings.Cut(entry, "=")
		dir, file := filepath.Split(name)
		require.NoError(t, os.MkdirAll(filepath.Join(root, dir), 0o755))
		if file != "" {
			require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(content), 0o600))
		}
	}
	return &config.Config{DataDir: filepath.Join(root, "data"), DataLogDir: filepath.Join(root, "log")}
}

func wantFiles(t *testing.T, cfg *config.Config, want string) {
	t.Helper()
	var got []string
	require.NoError(t, fs.WalkDir(os.DirFS(filepath.Dir(cfg.DataDir)), ".", func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			got = append(got, path)
		}
		return err
	}))
	slices.Sort(got)
	if !slices.Equal(got, slices.Sorted(strings.FieldsSeq(want))) {
		t.Errorf("got the files %v, want %s", got, want)
	}
}

const (
	oldData    = " data/troupe/old log/troupe/old "
	stagedData = " data/troupe.restoring/troupe/new log/troupe.restoring/troupe/new "
	committed  = " data/troupe.restoring/switch=.before "
	newData    = " data/troupe/new log/troupe/new "
	keptData   = " data/troupe.before/old log/troupe.before/old "
)

func TestRecoverInterruptedRestore_EndsWithAllOldOrAllNewData(t *testing.T) {
	for name, c := range map[string]struct {
		before, after string
		finishes      bool
		fails         bool
	}{
		"no restore":              {before: oldData, after: oldData},
		"before the commit point": {before: oldData + stagedData, after: oldData},
		"at the commit point":     {before: oldData + stagedData + committed, after: newData + keptData, finishes: true},
		"after the first rename":  {before: "data/troupe/old log/troupe.before/old" + stagedData + committed, after: newData + keptData, finishes: true},
		"between the directories": {before: "data/troupe/old data/troupe.restoring/troupe/new log/troupe.before/old log/troupe/new" + committed,
			after: newData + keptData, finishes: true},
		"after the last rename": {before: newData + keptData + committed, after: newData + keptData, finishes: true},
		"on an empty server":    {before: stagedData + committed, after: newData, finishes: true},
		"imported files go with the old data": {before: oldData + stagedData + committed + "data/version-2/snapshot",
			after: newData + keptData + "data/version-2.before/snapshot", finishes: true},
		"files that were never imported stay": {before: stagedData + committed + "data/version-2/snapshot",
			after: newData + "data/version-2/snapshot", finishes: true},
		"a file that blocks ZooKeeper stays": {before: oldData + stagedData + committed + "data/version-2",
			after: newData + keptData + "data/version-2", finishes: true},
		"the log's volume is not mounted": {before: "data/troupe/old data/troupe.restoring/troupe/new log/" + committed,
			after: "data/troupe/old data/troupe.restoring/troupe/new data/troupe.restoring/switch", fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := layout(t, c.before)
			if finished, err := RecoverInterruptedRestore(cfg, nil, zerolog.Nop()); finished != c.finishes || (err != nil) != c.fails {
				t.Errorf("got %t and %v, want %t, and an error: %t", finished, err, c.finishes, c.fails)
			}
			wantFiles(t, cfg, c.after)
			if kept, err := FinishRestoreActivation(cfg); !c.fails && (kept != nil || err != nil) {
				t.Errorf("once more: got %v and %v, want nothing to do", kept, err)
			}
		})
	}
}

func TestActivateStagedRestore_GivesUpOnlyIfNothingIsRenamed(t *testing.T) {
	for name, c := range map[string]struct {
		obstacle  string // a file with this name makes the rename of a directory fail
		isPending bool
	}{
		"the first rename fails": {obstacle: "log/troupe.before"},
		"a later one fails":      {obstacle: "data/troupe.before", isPending: true},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := layout(t, oldData+stagedData+c.obstacle)
			if _, err := ActivateStagedRestore(cfg, ".before"); err == nil {
				t.Error("got no error")
			}
			require.NoError(t, os.Remove(filepath.Join(filepath.Dir(cfg.DataDir), c.obstacle)))
			finished, err := RecoverInterruptedRestore(cfg, nil, zerolog.Nop())
			require.NoError(t, err)
			if c.isPending && !finished {
				t.Error("the next start leaves half of the restore")
			}
			wantFiles(t, cfg, map[bool]string{false: oldData, true: newData + keptData}[finished])
		})
	}
}

func TestStageCopy_LeavesTheOriginal(t *testing.T) {
	cfg := layout(t, newData+"data/troupe.before/state/old=a log/troupe.before/old=b")
	require.NoError(t, StageCopy(cfg, "troupe.before"))
	_, err := ActivateStagedRestore(cfg, ".undone")
	require.NoError(t, err)
	require.NoError(t, RemoveStagedRestore(cfg))
	wantFiles(t, cfg, "data/troupe/state/old log/troupe/old data/troupe.before/state/old log/troupe.before/old data/troupe.undone/new log/troupe.undone/new")
	if content, err := os.ReadFile(filepath.Join(cfg.LogDir(), "old")); string(content) != "b" {
		t.Errorf("the copy has %q (%v), want b", content, err)
	}
	if StageCopy(cfg, "troupe.missing") == nil {
		t.Error("a missing directory is staged as empty data")
	}
}

func TestStageCopy_CopiesHardLinkedTablesOnce(t *testing.T) {
	cfg := layout(t, "data/troupe.before/table=a data/troupe.before/checkpoint.1/ log/troupe.before/")
	in := func(name string) string { return filepath.Join(cfg.DataDir, name) }
	require.NoError(t, os.Link(in("troupe.before/table"), in("troupe.before/checkpoint.1/table")))
	require.NoError(t, StageCopy(cfg, "troupe.before"))
	stat := func(name string) fs.FileInfo {
		info, err := os.Stat(in(name))
		require.NoError(t, err)
		return info
	}
	staged := stat(StagingDir + "/troupe/table")
	if !os.SameFile(staged, stat(StagingDir+"/troupe/checkpoint.1/table")) {
		t.Error("the kept checkpoint has a second copy of the table")
	}
	if os.SameFile(staged, stat("troupe.before/table")) {
		t.Error("the copy is a hard link to the original")
	}
}

func TestCreate_WithoutAutocreateTakesAMissingDirectoryForAnUnmountedVolume(t *testing.T) {
	for entries, starts := range map[string]bool{
		"":                               false,
		"data/ log/":                     false,
		"data/troupe/ log/":              false,
		"data/ log/troupe/":              false,
		"data/troupe/ log/troupe/":       true,
		"data/version-2/ log/version-2/": true,
		stagedData + committed:           true,
	} {
		cfg := layout(t, entries)
		if err := Create(cfg); (err == nil) != starts {
			t.Errorf("%q: got %v, want a start: %t", entries, err, starts)
		}
		cfg.DataDirAutocreate = true
		if err := Create(cfg); err != nil || !exists(cfg.DataDir) || !exists(cfg.DataLogDir) {
			t.Errorf("%q with autocreate: got %v, want both directories", entries, err)
		}
	}
}

func TestHasDatabases_TakesDoubtForData(t *testing.T) {
	for entries, want := range map[string]bool{"": false, "data/troupe/": false, "data/troupe/voters": false, "data/troupe/state/": true, "data/troupe": true} {
		if got := HasDatabases(layout(t, entries).StateDir()); got != want {
			t.Errorf("%q: got %t, want %t", entries, got, want)
		}
	}
}

func TestReturnToOwner_ChangesOnlyRootsOwnFiles(t *testing.T) {
	cfg := layout(t, "data/troupe/state/file data/troupe/state/table data/troupe/others outside")
	outside := filepath.Join(filepath.Dir(cfg.DataDir), "outside")
	in := func(name string) string { return filepath.Join(cfg.StateDir(), name) }
	require.NoError(t, os.Link(outside, in("link")))
	require.NoError(t, os.Symlink(outside, in("symlink")))
	require.NoError(t, os.Link(in("state/table"), in("state/kept"))) // as in a kept checkpoint
	self := os.Geteuid()
	owner, other := self, self // only root can give files away
	if self == 0 {
		owner, other = 4711, 4712
		require.NoError(t, os.Chown(cfg.DataDir, owner, owner))
		require.NoError(t, os.Chown(in("others"), other, other))
	}
	require.NoError(t, ReturnToOwner(cfg)) // dataLogDir is missing
	for path, want := range map[string]int{in(""): owner, in("state"): owner, in("state/file"): owner, in("state/table"): owner, in("others"): other, outside: self} {
		info, err := os.Stat(path)
		require.NoError(t, err)
		if got := int(info.Sys().(*syscall.Stat_t).Uid); got != want {
			t.Errorf("%s belongs to %d, want %d", path, got, want)
		}
	}
}

func TestHasDefaultDataDir_OnlyWithoutAFile(t *testing.T) {
	cfg := config.Default()
	cfg.DataDir, _ = filepath.Abs(cfg.DataDir)
	configured := cfg
	configured.File = "zoo.cfg"
	embedded := cfg
	embedded.DataDir = "/srv/troupe-data"
	if !hasDefaultDataDir(&cfg) || hasDefaultDataDir(&configured) || hasDefaultDataDir(&embedded) {
		t.Error("want only the server without a zoo.cfg and without a dataDir of its own to have the default")
	}
}

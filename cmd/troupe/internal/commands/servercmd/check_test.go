//go:build integration

package servercmd

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/persistence"
)

func TestCheck_ReportsWarningsAndErrors(t *testing.T) {
	dir, err := os.MkdirTemp("", "check") // use a short path: t.TempDir includes the test's name, and error messages truncate long values
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	plain := filepath.Join(dir, "file")
	foreign, used := filepath.Join(dir, "foreign"), filepath.Join(dir, "used")
	for _, data := range []string{filepath.Join(foreign, "version-2"), filepath.Join(used, "troupe")} {
		if err := os.MkdirAll(data, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, path := range []string{plain, filepath.Join(foreign, "version-2", "log.1"), filepath.Join(used, "troupe", "admin.key")} {
		if err := os.WriteFile(path, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		name   string
		lines  []string
		status int
		errs   string // the beginning of the errors, with @ in place of the path of the zoo.cfg
	}{
		{"fine", []string{"dataDir=" + dir + "/new/data", cmdtest.ClientPort(t)}, 0, ""},
		{"fine, with data", []string{"dataDir=" + used, cmdtest.ClientPort(t)}, 0, ""},
		{"warnings", []string{"dataDir=" + dir + "/new/data", cmdtest.ClientPort(t), "preAllocSize=1"}, 0,
			"warning: @:3: preAllocSize: ignored: the setting tunes ZooKeeper's storage, and Troupe has its own file format\n"},
		{"a warning and an error", []string{"dataDir=" + dir, "clientPort=x", "preAllocSize=1"}, 1,
			"warning: @:3: preAllocSize: ignored: the setting tunes ZooKeeper's storage, and Troupe has its own file format\n" +
				"troupe: @:2: clientPort=x: want a port, from 0 to 65535\n"},
		{"a dataDir below a file", []string{"dataDir=" + plain + "/data", cmdtest.ClientPort(t)}, 1,
			"troupe: @:1: dataDir=" + plain + "/data: want a directory, but this path or one of its parents is a file\n"},
		{"a dataLogDir that is a file", []string{"dataDir=" + dir, "dataLogDir=" + plain, cmdtest.ClientPort(t)}, 1,
			"troupe: dataLogDir=" + plain + ": open " + plain + ": not a directory\n"},
		{"damaged data of an Apache ZooKeeper", []string{"dataDir=" + foreign, cmdtest.ClientPort(t)}, 1,
			"troupe: " + foreign + "/version-2/log.1: there is no snapshot, and no complete transaction"},
		{"a dataDir that is not mounted", []string{"dataDir=" + dir + "/mount", cmdtest.ClientPort(t), "datadir.autocreate=false"}, 1,
			"troupe: cannot find the data directory, and datadir.autocreate=false"},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := cmdtest.WriteConfig(t, c.lines...)
			status, out, errs := cmdtest.Run(t, "check", path)
			errs = strings.ReplaceAll(errs, path, "@")
			if status != c.status || !strings.HasPrefix(errs, c.errs) || (c.errs == "") != (errs == "") || (out == "") != (status == 1) {
				t.Errorf("got status %d, stdout %q, stderr %q; want the outcome of %+v", status, out, errs, c)
			}
		})
	}
	if _, err := os.Stat(filepath.Join(dir, "new")); err == nil {
		t.Error("'troupe check' created a data directory, want no change")
	}
}

func TestCheck_RefusesDataDirBehindDanglingLink(t *testing.T) {
	link := filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(filepath.Join(t.TempDir(), "unmounted"), link))
	for _, dir := range []string{link, filepath.Join(link, "data")} {
		status, _, errs := cmdtest.Run(t, "check", cmdtest.WriteConfig(t, "dataDir="+dir, cmdtest.ClientPort(t)))
		if want := link + " is a symbolic link"; status != 1 || !strings.Contains(errs, want) {
			t.Errorf("%s: got status %d, errors %q; want status 1 and %q", dir, status, errs, want)
		}
	}
}

func TestCheck_RefusesDataFilesThatThisUserCannotWrite(t *testing.T) {
	dir := t.TempDir()
	cfg := &config.Config{DataDir: dir, DataLogDir: dir, ForceSync: true}
	state, log, _, err := persistence.Open(dir, dir, persistence.Options{})
	require.NoError(t, err)
	require.NoError(t, errors.Join(log.Close(), state.Close()))
	require.NoError(t, checkWritable(cfg, syscall.Access))
	for _, name := range []string{"log", "log/LOCK", "state", "state/LOCK", "high-watermark"} {
		denied := filepath.Join(cfg.StateDir(), name)
		err := checkWritable(cfg, func(path string, mode uint32) error { // file modes cannot deny root anything
			if err := syscall.Access(path, mode); err != nil || path != denied {
				return err
			}
			return syscall.EACCES
		})
		if !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), denied) {
			t.Errorf("got %v, want a permission error for %s", err, denied)
		}
	}
}

func TestCheck_WarnsOfAddressThatCannotBeBound(t *testing.T) {
	for _, c := range []struct {
		name string
		err  error
		want bool
	}{
		{"clientPort", syscall.EADDRNOTAVAIL, true},
		{"clientPort", syscall.EACCES, true},
		{"clientPort", syscall.EADDRINUSE, false},
		{quorumPortName, syscall.EACCES, true},
		{quorumPortName, syscall.EADDRNOTAVAIL, false},
	} {
		if got := isUnbindable(new(config.Config), listenAddress{name: c.name}, c.err); got != c.want {
			t.Errorf("isUnbindable(%s, %v) = %t, want %t", c.name, c.err, got, c.want)
		}
	}
}

// TestServer_DataDirErrorNamesTheSetting: if a data directory can't be created, the error names its key in the zoo.cfg.
func TestServer_DataDirErrorNamesTheSetting(t *testing.T) {
	dir := t.TempDir()
	plain := cmdtest.WriteConfig(t, "")
	dangling := filepath.Join(dir, "dangling")
	if err := os.Symlink(filepath.Join(dir, "unmounted"), dangling); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ lines, want string }{
		{"dataDir=" + plain, "dataDir="},
		{"dataDir=" + dangling, "troupe: dataDir=" + dangling + ": mkdir "},
		{"dataDir=" + dir + "\ndataLogDir=" + plain + "/data", "troupe: dataLogDir=" + plain + "/data: mkdir "},
	} {
		for _, name := range []string{"server", "start"} {
			status, _, errs := cmdtest.Run(t, name, cmdtest.WriteConfig(t, c.lines, cmdtest.ClientPort(t)))
			if status != 1 || !strings.Contains(errs, c.want) || strings.Count(errs, "\n") != 1 {
				t.Errorf("%s: status %d, errors %q, want %q", name, status, errs, c.want)
			}
		}
	}
}

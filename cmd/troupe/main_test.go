package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/data/datadir"
	"troupe/actors/telemetry/version"
	"troupe/cmd/troupe/manual"
)

// do runs a command line in this process.
func do(args ...string) (status int, out, errs string) {
	var o, e bytes.Buffer
	status = run(context.Background(), args, &o, &e)
	return status, o.String(), e.String()
}

func TestRun_UsageErrorsExitWithStatus2(t *testing.T) {
	for _, c := range []struct {
		want string
		args []string
	}{
		{`unknown command "srever"; did you mean server?`, []string{"srever"}},
		{"unknown command \"foo\"\n", []string{"foo"}},
		{"unknown flag: --bogus", []string{"server", "--bogus"}},
		{"unknown flag: --bogus", []string{"--bogus"}},
		{"want only one zoo.cfg", []string{"start", "a", "b"}},
		{"given twice", []string{"status", "--config", "a", "b"}},
		{`--log-level is "loud"; want trace, debug`, []string{"server", "--log-level", "loud"}},
		{`--log-level is "panic"; want trace, debug`, []string{"start", "--log-level", "panic"}},
		{"the version command takes no arguments", []string{"version", "please"}},
		{"the ensemble command takes no arguments", []string{"ensemble", "3"}},
		{`--log-level is "loud"; want trace, debug`, []string{"ensemble", "--log-level", "loud"}},
		{"invalid argument", []string{"stop", "--wait", "long"}},
		{"names no server", []string{"ensemble", "members", "--server", ","}},
	} {
		status, out, errs := do(c.args...)
		if status != 2 || out != "" || !strings.Contains(errs, "troupe: ") || !strings.Contains(errs, c.want) ||
			!strings.Contains(errs, "--help'.\n") {
			t.Errorf("%q: status %d, out %q, errors %q, want %q", c.args, status, out, errs, c.want)
		}
	}
}

func TestRun_ReadsLogLevelFromEnvironment(t *testing.T) {
	t.Setenv(levelVariable, "loud")
	if status, _, errs := do("server"); status != 2 || !strings.Contains(errs, levelVariable+` is "loud"`) {
		t.Errorf("got status %d, errors %q; want 2 and the invalid log level", status, errs)
	}
}

func TestRun_EveryCommandHasHelp(t *testing.T) {
	status, out, _ := do()
	if status != 0 {
		t.Fatalf("exit status = %d, want 0", status)
	}
	for _, cmd := range newRoot().Commands() {
		name := cmd.Name()
		if !cmd.Runnable() { // a help topic for a manual page, not a command
			page := manual.Pages[slices.IndexFunc(manual.Pages, func(p manual.Page) bool { return p.Name == name })]
			if status, shown, _ := do("help", name); status != 0 || shown != manual.Format(page.Text(), maxPageWidth) {
				t.Errorf("help %s: status %d, want 0 and the page; got:\n%s", name, status, shown)
			}
			continue
		}
		if cmd.Hidden {
			continue
		}
		if !strings.Contains(out, "\n  "+name) {
			t.Errorf("the list of commands lacks %s", name)
		}
		status, help, _ := do(name, "--help")
		if status != 0 || !strings.Contains(help, "  troupe "+name) || strings.Count(help, "\n") < 8 {
			t.Errorf("%s --help = status %d, want 0 and a usage text:\n%s", name, status, help)
		}
	}
}

func TestRun_PrintsVersion(t *testing.T) {
	status, out, _ := do("version")
	if status != 0 || !strings.HasPrefix(out, "troupe "+version.Number+" (") || !strings.HasSuffix(out, "ZooKeeper 3.9.6\n") {
		t.Errorf("got status %d, %q; want 0 and the version line", status, out)
	}
}

// write writes a zoo.cfg, and returns its path.
func write(t *testing.T, lines ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "zoo.cfg")
	if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestServer_RefusesInvalidConfiguration(t *testing.T) {
	for _, command := range []string{"server", "start", "stop", "restart", "status"} {
		// Each has a directory of its own, or status would report why the start before it has failed.
		path := write(t, "dataDir="+t.TempDir(), "clientPort=lots", "tickTime=0")
		status, _, errs := do(command, "--config", path)
		if command == "stop" || command == "status" { // these commands read only the settings that they need to find the server
			if strings.Contains(errs, "tickTime") {
				t.Errorf("%s: got status %d, errors %q; want tickTime ignored", command, status, errs)
			}
		} else if status != 1 || !strings.Contains(errs, "troupe: "+path+":2: clientPort=lots: ") ||
			!strings.Contains(errs, "troupe: "+path+":3: tickTime=0: ") {
			t.Errorf("%s: got status %d, errors %q; want an error about line 3", command, status, errs)
		}
		if status, _, errs := do(command, "/nowhere/zoo.cfg"); status != 1 || !strings.Contains(errs, "/nowhere/zoo.cfg") {
			t.Errorf("%s: got status %d, errors %q; want 1 and the missing file's path", command, status, errs)
		}
	}
}

func TestServer_MemberNeedsMyid(t *testing.T) {
	dir := t.TempDir()
	path := write(t, "dataDir="+dir, "clientPort=0", "clientPortAddress=127.0.0.1", "initLimit=10", "syncLimit=5",
		"server.1=127.0.0.1:2888:3888", "server.2=127.0.0.1:2889:3889")
	myid := filepath.Join(dir, "myid")
	for content, want := range map[string]string{
		"":      myid + ": myid: there is no such file; write this server's id (the N of its server.N line) into the file; the listed ids are 1, 2",
		"one\n": myid + ":1: myid=one: the myid file must contain only this server's numeric id",
		"3\n":   myid + ":1: myid=3: there is no line server.3; write",
	} {
		if content != "" {
			if err := os.WriteFile(myid, []byte(content), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		for _, command := range []string{"server", "start"} {
			if status, _, errs := do(command, path); status != 1 || !strings.Contains(errs, want) {
				t.Errorf("%s with %q: status %d, stderr %q; want status 1 and %q", command, content, status, errs, want)
			}
		}
		if err := os.RemoveAll(myid); err != nil {
			t.Fatal(err)
		}
	}
}

// If the pid file is unreadable, the command does not claim that no server runs.
func TestTakeover_ReportsUnreadablePidFile(t *testing.T) {
	dir := t.TempDir()
	pidFile := datadir.PidFilePath(dir)
	if err := os.Symlink(pidFile, pidFile); err != nil { // a link to itself can't be opened
		t.Fatal(err)
	}
	status, _, errs := do("takeover", write(t, "dataDir="+dir, "clientPort=2181"), "--reconfigure")
	if status != 1 || !strings.Contains(errs, pidFile) || strings.Contains(errs, "no server runs") {
		t.Errorf("got status %d, errors %q; want 1 and an error about the pid file", status, errs)
	}
}

func TestServer_RefusesUnusableZooKeeperData(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "version-2"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "version-2", "snapshot.0"), []byte("ZKSN"), 0o644); err != nil {
		t.Fatal(err)
	}
	status, _, errs := do("server", write(t, "dataDir="+dir, "clientPort=0", "clientPortAddress=127.0.0.1"))
	if status != 1 || !strings.Contains(errs, "troupe: ") || !strings.Contains(errs, "snapshot.0") {
		t.Errorf("got status %d, errors %q; want 1 and an error about snapshot.0", status, errs)
	}
}

func TestServer_RefusesAMissingDisk(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "mount")
	path := write(t, "dataDir="+dir, "clientPort=0", "clientPortAddress=127.0.0.1", "datadir.autocreate=false")
	if status, _, errs := do("server", path); status != 1 || !strings.Contains(errs, "datadir.autocreate=false") {
		t.Errorf("got status %d, errors %q; want 1 and a mention of datadir.autocreate=false", status, errs)
	}
	if _, err := os.Stat(dir); err == nil {
		t.Errorf("the refused start created %s, want no change", dir)
	}
}

//go:build integration

package servercmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestServer_RefusesInvalidConfiguration(t *testing.T) {
	for _, name := range []string{"server", "start", "stop", "restart", "status"} {
		// Each has a directory of its own, or status would report why the start before it has failed.
		path := cmdtest.WriteConfig(t, "dataDir="+t.TempDir(), "clientPort=lots", "tickTime=0")
		status, _, errs := cmdtest.Run(t, name, "--config", path)
		if name == "stop" || name == "status" { // these commands read only the settings that they need to find the server
			if strings.Contains(errs, "tickTime") {
				t.Errorf("%s: got status %d, errors %q; want tickTime ignored", name, status, errs)
			}
		} else if status != 1 || !strings.Contains(errs, "troupe: "+path+":2: clientPort=lots: ") ||
			!strings.Contains(errs, "troupe: "+path+":3: tickTime=0: ") {
			t.Errorf("%s: got status %d, errors %q; want an error about line 3", name, status, errs)
		}
		if status, _, errs := cmdtest.Run(t, name, "/nowhere/zoo.cfg"); status != 1 || !strings.Contains(errs, "/nowhere/zoo.cfg") {
			t.Errorf("%s: got status %d, errors %q; want 1 and the missing file's path", name, status, errs)
		}
	}
}

func TestServer_MemberNeedsMyid(t *testing.T) {
	dir := t.TempDir()
	path := cmdtest.WriteConfig(t, "dataDir="+dir, "clientPort=0", "clientPortAddress=127.0.0.1", "initLimit=10", "syncLimit=5",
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
		for _, name := range []string{"server", "start"} {
			if status, _, errs := cmdtest.Run(t, name, path); status != 1 || !strings.Contains(errs, want) {
				t.Errorf("%s with %q: status %d, stderr %q; want status 1 and %q", name, content, status, errs, want)
			}
		}
		if err := os.RemoveAll(myid); err != nil {
			t.Fatal(err)
		}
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
	status, _, errs := cmdtest.Run(t, "server", cmdtest.WriteConfig(t, "dataDir="+dir, "clientPort=0", "clientPortAddress=127.0.0.1"))
	if status != 1 || !strings.Contains(errs, "troupe: ") || !strings.Contains(errs, "snapshot.0") {
		t.Errorf("got status %d, errors %q; want 1 and an error about snapshot.0", status, errs)
	}
}

func TestServer_RefusesAMissingDisk(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "mount")
	path := cmdtest.WriteConfig(t, "dataDir="+dir, "clientPort=0", "clientPortAddress=127.0.0.1", "datadir.autocreate=false")
	if status, _, errs := cmdtest.Run(t, "server", path); status != 1 || !strings.Contains(errs, "datadir.autocreate=false") {
		t.Errorf("got status %d, errors %q; want 1 and a mention of datadir.autocreate=false", status, errs)
	}
	if _, err := os.Stat(dir); err == nil {
		t.Errorf("the refused start created %s, want no change", dir)
	}
}

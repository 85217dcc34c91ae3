//go:build integration

package onlinerepair

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"troupe/actors/actortest/datatest"
	"troupe/actors/actortest/logtest"
	"troupe/actors/actortest/wait"
	"troupe/actors/data/datadir"
	"troupe/actors/ensemble/reason"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/persistence"
)

const holdVariable = "HOLD_DATA_DIRECTORY"

// TestMain also runs as the process that holds a data directory. The tests play the rest of the server.
func TestMain(m *testing.M) {
	dir := os.Getenv(holdVariable)
	if dir == "" {
		os.Exit(m.Run())
	}
	_, err := datadir.LockDataDir(dir)
	fmt.Println(err)
	_, _ = io.Copy(io.Discard, os.Stdin) // until the test ends
}

func hold(t *testing.T, d *datatest.Disk) {
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), holdVariable+"="+d.Config.DataDir)
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	d.Must(errors.Join(inErr, outErr, cmd.Start()))
	t.Cleanup(func() { d.Must(errors.Join(in.Close(), cmd.Wait())) })
	if line, err := bufio.NewReader(out).ReadString('\n'); line != "<nil>\n" {
		t.Fatalf("the other process says %q (%v)", line, err)
	}
}

func remove(d *datatest.Disk, names string) {
	for name := range strings.FieldsSeq(names) {
		d.Must(os.RemoveAll(filepath.Join(filepath.Dir(d.Config.DataDir), name)))
	}
}

func TestFindLostFiles_TellsALossFromANewServer(t *testing.T) {
	const everything = "data/troupe data/troupe_server.pid data/myid log/troupe"
	for name, c := range map[string]struct {
		stopped, reported bool
		removed, want     string
	}{
		"all is there":               {},
		"the report is outdated":     {reported: true},
		"only the pid file is gone":  {removed: "data/troupe_server.pid"},
		"a stopped server":           {stopped: true, removed: everything},
		"a new server":               {removed: "data/troupe log/troupe"},
		"the server reports it":      {removed: "data/troupe log/troupe", reported: true, want: "data/troupe"},
		"everything is gone":         {removed: everything, want: "data/troupe"},
		"the log is gone":            {removed: "log/troupe", reported: true, want: "log/troupe"},
		"dataLogDir may be mistyped": {removed: "log/troupe data/troupe_server.pid"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := datatest.New(t)
			d.Write(1)
			if !c.stopped {
				hold(t, d)
			}
			if c.reported {
				d.Must(daemon.SetStatus(d.Config.DataDir, reason.DiskLost.New("gone", "wait")))
			}
			remove(d, c.removed)
			if c.removed == everything && runtime.GOOS != "linux" { // only there is a server found without its pid file
				c.want = ""
			}
			if got := FindLostFiles(t.Context(), d.Config); (got == nil) != (c.want == "") || got != nil && !strings.HasSuffix(got.dir, c.want) {
				t.Errorf("got %v, want a loss of %q", got, c.want)
			}
		})
	}
}

// The caller stops the server unless it gets an error, and so destroys data that are not saved.
func TestSaveLostFiles_SucceedsOnlyOnceTheServerCouldRestart(t *testing.T) {
	for name, c := range map[string]struct {
		rewrites, recovers bool // the server activates new files, and withdraws its report
		want               string
	}{
		"the files are back":           {rewrites: true, recovers: true},
		"the rewrite is unfinished":    {recovers: true, want: "has not rewritten its files"},
		"the server still lacks files": {rewrites: true, want: "still lacks files"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := datatest.New(t)
			hold(t, d)
			if err := SaveLostFiles(t.Context(), d.Config, io.Discard); err != nil {
				t.Errorf("a new server: got %v", err)
			}
			d.Must(daemon.SetStatus(d.Config.DataDir, reason.DiskLost.New("gone", "wait")))
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			done := make(chan error, 1)
			var out logtest.Buffer
			go func() { done <- SaveLostFiles(ctx, d.Config, &out) }()
			wait.Until(t, "the command asks for a rewrite", func() bool { return persistence.TakeRewriteRequest(d.Config.DataDir) != nil || len(done) > 0 })
			if c.recovers {
				d.Must(daemon.SetUnavailableReason(d.Config.DataDir, ""))
			}
			if c.rewrites {
				d.Must(os.WriteFile(filepath.Join(d.Config.StateDir(), "current"), []byte("the next generation"), 0o600))
				wait.Until(t, "the command sees the new files", func() bool { return out.Contains("has rewritten") })
			}
			interrupt()
			datatest.WantError(t, wait.Receive(t, done), c.want)
		})
	}
}

func TestFromMemory_LeavesAServerWithoutATreeToTheOfflineRepair(t *testing.T) {
	d := datatest.New(t)
	d.Must(daemon.SetStatus(d.Config.DataDir, reason.DiskDamaged.New("damage", "no quorum")))
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt() // the answer needs no wait
	var out bytes.Buffer
	if accepted, err := FromMemory(ctx, d.Config, &out); accepted || err != nil || out.Len() > 0 {
		t.Errorf("got %t, %v and %q, want no rewrite", accepted, err, &out)
	}
	if persistence.TakeRewriteRequest(d.Config.DataDir) != nil {
		t.Error("the request is not withdrawn")
	}
}

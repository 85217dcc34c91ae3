//go:build integration

package backupcmd

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/s3test"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

// dueForMerge is a backup to which the next one adds a write, and then merges the three logs before its second snapshot.
type dueForMerge struct {
	cfg, dir string
	// These come from restores that no S3 store is part of: within those logs, and at the end without and with that write.
	inMerged, before, after restorePointJSON
}

func newDueForMerge(t *testing.T, megabytesPerLog int) (b dueForMerge) {
	s := cmdtest.Foreground(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1", "forceSync=no")
	c := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	cmdtest.Create(t, c, "/value", wire.ModePersistent)
	b.cfg, b.dir = cmdtest.ConfigOf(s), filepath.Join(t.TempDir(), "backup")
	backUp := func(to string, megabytes int, flags ...string) restorePointJSON {
		for _, size := range append(slices.Repeat([]int{1e6}, megabytes), 1) {
			_, err := c.Set(wait.WithTimeout(t, cmdtest.Timeout), "/value", make([]byte, size), -1)
			require.NoError(t, err)
		}
		cmdtest.Expect(t, 0, "has all data", append([]string{"backup", b.cfg, "--to", to}, flags...)...)
		return wantTimeline(t, 1, "--from", to)
	}
	backUp(b.dir, 0)
	backUp(b.dir, megabytesPerLog)
	b.inMerged = backUp(b.dir, megabytesPerLog)
	b.before = backUp(b.dir, megabytesPerLog, "--whole")
	b.after = backUp(filepath.Join(t.TempDir(), "reference"), 0)
	return b
}

func upload(t *testing.T, store *s3test.Server, dir, prefix string) {
	require.NoError(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		store.Put(t, prefix+strings.TrimPrefix(path, dir), content)
		return err
	}))
}

// restoredDigest returns the digest of a restore from a location, or "" and the output if the restore fails.
func restoredDigest(t *testing.T, url, location string, flags ...string) (digest, output string) {
	status, output := withS3(t, url, append([]string{"restore", "--from", location, "--dry-run", "--json"}, flags...)...)
	if status != 0 {
		return "", output
	}
	var point restorePointJSON
	require.NoError(t, json.NewDecoder(strings.NewReader(output[strings.Index(output, "{"):])).Decode(&point))
	return point.Digest, output
}

// gatewayCase is a fault in the nth request of a kind.
type gatewayCase struct {
	kind  s3test.RequestKind
	nth   int
	name  string
	fault s3test.Fault
}

// run takes a backup and restores it through a faulty gateway. Either may fail, but the oracle is a restore from the store itself.
func (c gatewayCase) run(t *testing.T, store *s3test.Server, b dueForMerge) {
	location := "s3://" + s3test.Bucket + "/" + t.Name()
	upload(t, store, b.dir, t.Name())
	gateway := store.StartGateway(t, c.kind, c.nth, c.fault)
	status, out := withS3(t, gateway.URL, "backup", b.cfg, "--to", location)
	switch {
	case !gateway.HasFailed():
		t.Fatalf("the backup has sent no such request: %s", out)
	case strings.Contains(out, "amaged"), strings.Contains(out, "copied again"), strings.Contains(out, "rebuilt"):
		t.Errorf("the backup takes the fault for damage: %s", out)
	case (c.name == "Stall" || c.name == "RewriteHeader") && status != 0:
		t.Errorf("the backup fails: %s", out)
	}
	stored, restoreOut := restoredDigest(t, store.URL, location)
	if isKept := stored == b.after.Digest || status != 0 && stored == b.before.Digest; !isKept || strings.Contains(restoreOut, "amaged") {
		t.Fatalf("the backup exits with %d: %s\nA restore then gives %s", status, out, restoreOut)
	}
	if got, restoreOut := restoredDigest(t, store.URL, location, "--zxid", b.inMerged.Zxid.String()); got != b.inMerged.Digest {
		t.Errorf("the backup exits with %d: %s\nA restore from the merged logs then gives %s", status, out, restoreOut)
	}
	if reads := c.kind == s3test.GetManifest || c.kind == s3test.GetFile || c.kind == s3test.List; !reads || c.name == "Stall" {
		return
	}
	got, out := restoredDigest(t, store.StartGateway(t, c.kind, c.nth, c.fault).URL, location)
	if got != "" && got != stored || strings.Contains(out, "amaged") {
		t.Errorf("a restore through the gateway gives %s, want the digest %s or a failure that blames no file", out, stored)
	}
}

func TestS3_BackupThroughAFaultyGatewayCanBeRestored(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	store := s3test.Start(t)
	small, multipart := newDueForMerge(t, 0), newDueForMerge(t, 6)
	backups := map[s3test.RequestKind]dueForMerge{
		s3test.GetManifest: small, s3test.GetFile: small, s3test.PutProbe: small, s3test.PutManifest: small, s3test.PutFile: small,
		s3test.List: small, s3test.Delete: small, s3test.ListUploads: small,
		s3test.CreateUpload: multipart, s3test.UploadPart: multipart, s3test.CompleteUpload: multipart,
	}
	var cases []gatewayCase
	for name, fault := range map[string]s3test.Fault{"EmptyOK": s3test.EmptyOK, "CutBody": s3test.CutBody, "PlainNotFound": s3test.PlainNotFound,
		"Stall": s3test.Stall, "RewriteHeader": s3test.RewriteHeader} {
		for kind := range backups {
			cases = append(cases, gatewayCase{kind: kind, nth: 1, name: name, fault: fault})
		}
	}
	for nth := 1; nth <= 4; nth++ { // of the probe, the timelines, the snapshots and the logs
		cases = append(cases, gatewayCase{kind: s3test.List, nth: nth, name: "EmptyListing", fault: s3test.EmptyListing})
	}
	// The cases mostly wait, so more of them run at once than t.Parallel allows. The stalls all wait together.
	var running sync.WaitGroup
	slots := make(chan struct{}, 6)
	for _, c := range cases {
		running.Go(func() {
			if c.name != "Stall" {
				slots <- struct{}{}
				defer func() { <-slots }()
			}
			t.Run(fmt.Sprint(c.kind, c.nth, c.name), func(t *testing.T) { c.run(t, store, backups[c.kind]) })
		})
	}
	running.Wait()

	t.Run("HiddenTimeline", func(t *testing.T) {
		upload(t, store, small.dir, t.Name())
		upload(t, store, small.dir, t.Name()+"/timelines/2")
		gateway := store.StartGateway(t, s3test.List, 1, s3test.EmptyListing)
		expectS3(t, gateway.URL, 1, "listing lacks an object", "restore", "--from", "s3://"+s3test.Bucket+"/"+t.Name(), "--dry-run")
	})
	t.Run("HiddenObjectsOfOthers", func(t *testing.T) {
		store.Put(t, t.Name()+"/version-2/snapshot.1", []byte("of Apache ZooKeeper"))
		gateway := store.StartGateway(t, s3test.List, 5, s3test.EmptyListing)
		expectS3(t, gateway.URL, 1, "listing lacks an object", "backup", small.cfg, "--to", "s3://"+s3test.Bucket+"/"+t.Name())
	})
}

//go:build integration

package backupcmd

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/tests/s3test"
	"troupe/cmd/troupe/internal/data/backup"
)

// killedUploadIsRemovedAfterItsLease kills a writer between the upload of a snapshot and its publication. Other writers
// cannot tell it from a slow one, so they must keep the upload until its lease has ended. After that, one backup must
// remove everything that any killed writer has left. No other writer may be running.
func killedUploadIsRemovedAfterItsLease(t *testing.T, store *s3test.Server, config, prefix string) {
	t.Helper()
	location, proxy := "s3://"+s3test.Bucket+"/"+prefix, store.StartFaultyProxy(t)
	proxy.OutageAfterPut.Store(new("/snapshot."))
	w := startWriter(t, proxy.URL, filepath.Join(t.TempDir(), "log"), config, "--to", location, "--whole")
	wait.Until(t, "the snapshot is uploaded", func() bool { return proxy.FailPercent.Load() == 100 })
	if err := w.Kill(); err != nil {
		t.Fatal(err)
	}

	expectS3(t, store.URL, 0, "has all data", "backup", config, "--to", location)
	m := manifestInBucket(t, store, prefix)
	unlisted := unlistedObjects(t, store, prefix, m)
	if len(unlisted) == 0 {
		t.Errorf("the upload was removed during its lease; reservations = %+v", m.Reservations)
	}
	for _, name := range unlisted {
		if !slices.ContainsFunc(m.Reservations, func(r backup.Reservation) bool { return strings.HasSuffix(name, r.Suffix) }) {
			t.Errorf("%s is neither listed nor reserved; reservations = %+v", name, m.Reservations)
		}
	}

	endLeases(t, store, prefix, m)
	expectS3(t, store.URL, 0, "has all data", "backup", config, "--to", location)
	m = manifestInBucket(t, store, prefix)
	if left := unlistedObjects(t, store, prefix, m); len(left) > 0 || len(m.Reservations) > 0 {
		t.Errorf("after the leases have ended: unlisted objects = %q, reservations = %+v; want none", left, m.Reservations)
	}
}

func manifestInBucket(t *testing.T, store *s3test.Server, prefix string) (m backup.Manifest) {
	t.Helper()
	if err := json.Unmarshal(store.Get(t, prefix+"/manifest.json"), &m); err != nil {
		t.Fatal(err)
	}
	return m
}

// endLeases makes the manifest's reservations expire, since a snapshot's lease of ten minutes is too long to wait for.
func endLeases(t *testing.T, store *s3test.Server, prefix string, m backup.Manifest) {
	t.Helper()
	for i := range m.Reservations {
		m.Reservations[i].Until = m.Reservations[i].Since
	}
	text, err := json.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	store.Put(t, prefix+"/manifest.json", text)
}

// unlistedObjects returns the objects below a prefix that do not belong to the backup. The test fails if one that
// does belong to it is missing.
func unlistedObjects(t *testing.T, store *s3test.Server, prefix string, m backup.Manifest) (names []string) {
	t.Helper()
	belongs := map[string]bool{"manifest.json": true, "manifest.copy.json": true, "conditional-writes.probe": true}
	for _, s := range m.Snapshots {
		belongs[s.File] = true
	}
	for _, l := range m.Logs {
		belongs[l.File] = true
	}
	for key := range store.Sizes(t, prefix+"/") {
		name := strings.TrimPrefix(key, prefix+"/")
		if !belongs[name] {
			names = append(names, name)
		}
		delete(belongs, name)
	}
	for name := range belongs {
		t.Errorf("%s is missing from the bucket", name)
	}
	return names
}

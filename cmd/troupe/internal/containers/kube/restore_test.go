package kube

import (
	"archive/tar"
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestStaging_EqualArchivesHaveEqualHashes(t *testing.T) {
	hashOf := func(content string) string {
		source, staging := t.TempDir(), RestoreStagingDir(t.TempDir())
		var archive bytes.Buffer
		if err := os.WriteFile(filepath.Join(source, "manifest"), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := ExportBackup(source, &archive); err != nil {
			t.Fatal(err)
		}
		hash, err := staging.Unpack(&archive)
		if got, _ := os.ReadFile(filepath.Join(staging.BackupDir(), "manifest")); err != nil || string(got) != content {
			t.Fatalf("unpacked %q, %v; want %q", got, err, content)
		}
		return string(hash)
	}
	if first, same, other := hashOf("a"), hashOf("a"), hashOf("b"); first != same || first == other {
		t.Errorf("hashes = %x, %x and %x; want only the first two equal", first, same, other)
	}
}

func TestStaging_RefusesWhatIsNotABackupArchive(t *testing.T) {
	archiveOf := func(h tar.Header) string {
		var b strings.Builder
		if err := tar.NewWriter(&b).WriteHeader(&h); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}
	for name, archive := range map[string]string{
		"text":      "error: pod not found\n",
		"truncated": archiveOf(tar.Header{Name: "log", Size: 10}),
		"dot-dot":   archiveOf(tar.Header{Name: "../outside"}),
		"symlink":   archiveOf(tar.Header{Name: "link", Typeflag: tar.TypeSymlink, Linkname: ".."}),
	} {
		if _, err := RestoreStagingDir(t.TempDir()).Unpack(strings.NewReader(archive)); err == nil {
			t.Errorf("%s: Unpack succeeded, want an error", name)
		}
	}
}

func TestStaging_ClearRemovesStagedRestore(t *testing.T) {
	staging := RestoreStagingDir(filepath.Join(t.TempDir(), "staged"))
	if err := staging.Save(RestorePlan{ID: "0x1-ab"}); err != nil {
		t.Fatal(err)
	}
	if plan, err := staging.RestorePlan(); err != nil || plan == nil || plan.ID != "0x1-ab" {
		t.Fatalf("plan = %v, %v; want 0x1-ab", plan, err)
	}
	for range 2 {
		if err := staging.Clear(); err != nil {
			t.Fatal(err)
		}
	}
	if plan, err := staging.RestorePlan(); plan != nil || err != nil {
		t.Errorf("plan = %v, %v; want none", plan, err)
	}
}

package metadata

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// dataDirWithSample returns a data directory that has the sample of a file.
func dataDirWithSample(t *testing.T, f File) string {
	t.Helper()
	dataDir := t.TempDir()
	dir := filepath.Join(dataDir, DirName)
	sample, err := os.ReadFile(filepath.Join("testdata", f.Name+".1"))
	if err := errors.Join(err, os.Mkdir(dir, 0o750), os.WriteFile(filepath.Join(dir, f.Name), sample, 0o600)); err != nil {
		t.Fatal(err)
	}
	return dataDir
}

func TestMembershipOf_OpensTheSample(t *testing.T) {
	want := Membership{
		DiskID:         "DISK1",
		ServerID:       1,
		Config:         "server.1=x:2888:2888:participant\nserver.2=b:2888:2888:participant\n",
		EnsembleExists: true,
		HeldAddresses:  "a:2888 b:2888",
	}
	if got, err := MembershipOf(dataDirWithSample(t, MembershipFile), nil); err != nil || got != want {
		t.Errorf("membership = %+v, %v; want %+v", got, err, want)
	}
}

func TestReadCopyNote_OpensTheSample(t *testing.T) {
	want := CopyNote{
		Server:    3,
		Directory: "/data/troupe.before-20270105T030405Z",
		KeptAt:    1799118245000,
		Cause:     peermsg.CopyLongerImport, Zxid: wire.MakeZxid(2, 9), EnsembleImportZxid: wire.MakeZxid(2, 7),
		IsUncommittedTail: true}
	got, err := ReadCopyNote(filepath.Join(dataDirWithSample(t, copyNoteFile), DirName))
	if err != nil || got == nil || *got != want {
		t.Errorf("note = %+v, %v; want %+v", got, err, want)
	}
}

package config

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/wire/peermsg"
)

func TestDeprecatedAPI_StillWorks(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "zoo.cfg")
	text := "clientPort=2181\nskipACL=yes\nserver.3=c:1:2:observer\nserver.1=a:1:2\nserver.2=b:1:2\ndataDir=" + dir
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "myid"), []byte("1"), 0o600))
	c, _, err := Load(path)
	require.NoError(t, err)
	if got, want := c.Members(), []peermsg.Member{{ID: 1, Voter: true}, {ID: 2, Voter: true}, {ID: 3}}; !slices.Equal(got, want) {
		t.Errorf("Members() = %v, want %v", got, want)
	}
	if len(LintWarnings(path)) == 0 || len(LintWarningsWithoutUpgradeNotes(path)) == 0 {
		t.Error("no warning about skipACL")
	}
}

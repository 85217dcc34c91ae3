//go:build integration

package servercmd

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/ensemble/logreplay"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/persistence/metadata"
)

func TestCheck_AnnouncesTheWaitOfARestoredFormerMember(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, metadata.DirName), 0o755))
	require.NoError(t, metadata.SetMembership(dir, nil, metadata.Membership{FormerSize: 3}))
	for lines, waits := range map[string]bool{
		"ensemble.servers=a\nensemble.size=1":     true,
		"ensemble.servers=a,b,c\nensemble.size=3": false,
		"ensemble.servers=a,b,c\nensemble.size=1": false,
		"ensemble.servers=a,b,c":                  false,
		"":                                        false,
	} {
		file := filepath.Join(dir, "zoo.cfg")
		require.NoError(t, os.WriteFile(file, []byte(cmdtest.ClientPort(t)+"\ndataDir="+dir+"\n"+lines), 0o600))
		cfg, err := config.LoadPartial(file)
		require.NoError(t, err)
		var warnings strings.Builder
		r := &checkReport{out: io.Discard, errs: &warnings}
		r.checkMembershipSource(&cfg, logreplay.VerifyResult{})
		r.checkFormerSize(&cfg)
		if strings.Count(warnings.String(), "a smaller one") > 1 {
			t.Errorf("%q: got %q, want the advice only once", lines, &warnings)
		}
		if strings.Contains(warnings.String(), "would wait") != waits {
			t.Errorf("%q: got %q, want a warning: %t", lines, &warnings, waits)
		}
	}
}

// A large tree is not loaded, and release 0.8.0 has left no other record of a reconfiguration.
func TestCheck_AnnouncesHeldDialsWithoutTheTree(t *testing.T) {
	const stored = "server.1=127.0.0.1:2881:3881\nserver.2=127.0.0.1:2882:3882\n"
	dir := t.TempDir()
	require.NoError(t, metadata.SetMembership(dir, nil, metadata.Membership{ServerID: 1, Config: stored}))
	for lines, isHeld := range map[string]bool{stored: false, strings.ReplaceAll(stored, "88", "99"): true} {
		file, err := membership.Parse(lines)
		require.NoError(t, err)
		var cfg config.Config
		cfg.DataDir = dir
		cfg.MyID = 1
		cfg.Servers = file.Servers
		var warnings strings.Builder
		r := &checkReport{out: io.Discard, errs: &warnings}
		r.checkMembershipSource(&cfg, logreplay.VerifyResult{NotVerified: []string{"the tree's digest"}})
		if strings.Contains(warnings.String(), "does not dial") != isHeld {
			t.Errorf("%q: got %q, want a warning: %t", lines, &warnings, isHeld)
		}
	}
}

func TestCheck_AnnouncesThatAnotherEnsembleMayRefuseAFormerMember(t *testing.T) {
	for _, hasLeft := range []bool{false, true} {
		dir := t.TempDir()
		require.NoError(t, os.Mkdir(filepath.Join(dir, metadata.DirName), 0o755))
		require.NoError(t, metadata.SetMembership(dir, nil, metadata.Membership{ServerID: 2, HasLeft: hasLeft}))
		file := filepath.Join(dir, "zoo.cfg")
		require.NoError(t, os.WriteFile(file, []byte(cmdtest.ClientPort(t)+"\ndataDir="+dir+"\nensemble.servers=a,b,c"), 0o600))
		cfg, err := config.LoadPartial(file)
		require.NoError(t, err)
		var out strings.Builder
		(&checkReport{out: &out, errs: io.Discard}).checkFormerMember(&cfg)
		if strings.Contains(out.String(), "has the id 2") != hasLeft {
			t.Errorf("got %q, want a note: %t", &out, hasLeft)
		}
	}
}

func TestCheck_AnnouncesHowStandaloneZooKeeperFilesAreCompared(t *testing.T) {
	for name, c := range map[string]struct {
		members             string
		compares, exception bool
	}{
		"standalone":   {},
		"static":       {members: "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2", compares: true},
		"self-managed": {members: "ensemble.servers=a,b,c", compares: true, exception: true},
	} {
		dir := t.TempDir()
		require.NoError(t, os.CopyFS(filepath.Join(dir, "version-2"), os.DirFS("../../data/backup/testdata/format1/version-2")))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "myid"), []byte("1"), 0o600))
		file := filepath.Join(dir, "zoo.cfg")
		require.NoError(t, os.WriteFile(file, []byte(cmdtest.ClientPort(t)+"\ntrustCopiedData=true\ndataDir="+dir+"\n"+c.members), 0o600))
		cfg, err := config.LoadPartial(file)
		require.NoError(t, err)
		var out strings.Builder
		require.NoError(t, checkOldData(&cfg, &out, io.Discard))
		if strings.Contains(out.String(), standaloneDataNote) != c.compares || strings.Contains(out.String(), twoImportersNote) != c.exception {
			t.Errorf("%s: the check prints %q, want %+v", name, &out, c)
		}
	}
}

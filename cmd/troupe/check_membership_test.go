package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/ensemble/recovery"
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
		require.NoError(t, os.WriteFile(file, []byte("clientPort=2181\ndataDir="+dir+"\n"+lines), 0o600))
		cfg, err := config.LoadPartial(file)
		require.NoError(t, err)
		var warnings strings.Builder
		r := &checkReport{out: io.Discard, errs: &warnings}
		r.checkMembershipSource(&cfg, recovery.VerifyResult{})
		r.checkFormerSize(&cfg)
		if strings.Count(warnings.String(), "a smaller one") > 1 {
			t.Errorf("%q: got %q, want the advice only once", lines, &warnings)
		}
		if strings.Contains(warnings.String(), "would wait") != waits {
			t.Errorf("%q: got %q, want a warning: %t", lines, &warnings, waits)
		}
	}
}

package members

import (
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/ensemble/logreplay"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/persistence/metadata"
)

func TestCheckSource_UsesTheRecordIfTheTreeIsTooLargeToLoad(t *testing.T) {
	const two = "server.1=a:1:2\nserver.2=b:1:2\n"
	const three = two + "server.3=c:1:2\n"
	file, err := membership.Parse(two)
	require.NoError(t, err)
	cfg := &config.Config{DataDir: t.TempDir(), MyID: 1, Servers: file.Servers}
	require.NoError(t, os.Mkdir(filepath.Join(cfg.DataDir, metadata.DirName), 0o755))
	for want, record := range map[health.MembershipSource]metadata.Baseline{
		"":                    {},
		health.SourceFiles:    {ServerID: 1, Lines: three},
		health.SourceReconfig: {ServerID: 1, Lines: three, Logged: three, Version: 7},
	} {
		require.NoError(t, metadata.SetBaseline(cfg.DataDir, nil, record))
		r, err := CheckSource(cfg, logreplay.VerifyResult{NotVerified: []string{"the tree"}})
		if warns := len(r.Warnings) > 0; err != nil || r.Source != want || warns != (want == health.SourceReconfig) {
			t.Errorf("got %+v (error %v), want the source %q", r, err, want)
		}
	}
}

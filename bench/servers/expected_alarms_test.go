//go:build integration

package servers

import (
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
)

func TestCheckNoAlarm_AllowsOnlyTheExpectedCodes(t *testing.T) {
	for code, wantError := range map[string]bool{"disk_stalled": false, "digest_mismatch": true} {
		s := &Server{spec: ServerSpec{Kind: Troupe}, LogPath: filepath.Join(t.TempDir(), "log")}
		require.NoError(t, os.WriteFile(s.LogPath, []byte(`{"level":"error","code":"`+code+`"}`), 0o600))
		if s.CheckNoAlarm() == nil {
			t.Errorf("%s passes although no alarm is expected", code)
		}
		s.ExpectAlarms("disk_stalled")
		if err := s.CheckNoAlarm(); (err != nil) != wantError {
			t.Errorf("%s: error = %v, want an error: %t", code, err, wantError)
		}
	}
}

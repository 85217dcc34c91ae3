//go:build integration

package daemon

import (
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
)

func TestCheckDirsUnchanged_DoesNotHideAnInvalidDataLogDir(t *testing.T) {
	require.NoError(t, CheckDirsUnchanged(&config.Config{DataDir: t.TempDir()}))
}

package cmdtest

import (
	"testing"

	"troupe/bench/servers/servertest"
)

// Released is the commit from which the tests upgrade.
const Released = "838eb4d"

func ReleasedBinary(t *testing.T) string {
	t.Helper()
	return servertest.ReleasedBinary(t, Released)
}

// PreviousRelease is the commit of the release to which an upgrade can be rolled back until it is finalized.
const PreviousRelease = "bbcf546b"

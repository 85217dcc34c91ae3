package main

import (
	"testing"

	"troupe/bench/servers/servertest"
)

// released is the commit from which the tests upgrade.
const released = "838eb4d"

func releasedBinary(t *testing.T) string {
	t.Helper()
	return servertest.ReleasedBinary(t, released)
}

// previousRelease is the commit of the release to which an upgrade can be rolled back until it is finalized.
const previousRelease = "bbcf546b"

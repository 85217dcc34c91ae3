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

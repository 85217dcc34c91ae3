// Package inmemory starts the servers of package zktest for Troupe's own tests, which fail if a server raises an alarm.
// Applications' tests, which use zktest directly, do not.
package inmemory

import (
	"testing"

	"troupe/bench/tests/servertest"
	"troupe/bench/zktest"
)

// Start is like zktest.Start.
func Start(t testing.TB, options ...zktest.Option) *zktest.Server {
	t.Helper()
	return Ensemble(t, 1, options...).Servers[0]
}

// Ensemble is like zktest.Ensemble.
func Ensemble(t testing.TB, n int, options ...zktest.Option) *zktest.Cluster {
	t.Helper()
	return zktest.Ensemble(t, n, append(options, zktest.Log(servertest.FailOnAlarm(t)))...)
}

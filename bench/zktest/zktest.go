package zktest

import "time"

// TB is the part of testing.TB that the package uses, so that tests of other frameworks can provide it.
type TB interface {
	Helper()
	Cleanup(func())
	Logf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// Start runs a server until the test ends. When Start returns, the server serves clients at its Addr.
func Start(t TB, options ...Option) *Server {
	t.Helper()
	return startCluster(t, 1, options).Servers[0]
}

// Ensemble runs n servers that form an ensemble, until the test ends. When it returns, all of them serve
// clients.
func Ensemble(t TB, n int, options ...Option) *Cluster {
	t.Helper()
	return startCluster(t, n, options)
}

// waitTimeout limits every wait for a server. On an idle machine, none takes more than a few seconds.
const waitTimeout = 30 * time.Second

// until polls a condition, and fails the test after waitTimeout. The string describes the condition in the failure
// message.
func until(t TB, what string, reached func() bool) {
	t.Helper()
	for end := time.Now().Add(waitTimeout); !reached(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("zktest: still not true after %v: %s", waitTimeout, what)
		}
	}
}

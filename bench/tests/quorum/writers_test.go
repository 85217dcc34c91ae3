//go:build integration

package quorum

import (
	"fmt"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/checks"
	"troupe/bench/clients"
)

// load is the writers of a test.
type load struct {
	*clients.Load
	e *ensemble
}

// load starts writers on all servers. Most of their writes have at least the given size.
func (e *ensemble) load(writers, bytes int) *load {
	e.Helper()
	o := clients.Options{Writers: writers, MaxInFlight: 8, PaddingBytes: bytes}
	if minutes(e.T) == 0 {
		o.ThinkTime = 10 * time.Millisecond // leaves CPU time to other tests
	}
	return e.loadWith(o)
}

// loadWith starts the given writers on all servers.
func (e *ensemble) loadWith(o clients.Options) *load {
	e.Helper()
	o.Servers, o.LeaveSilentServers = e.Addrs(0), true
	e.leader()
	var l *clients.Load
	e.retryOnConnectionLoss(func() (err error) {
		o.Root = fmt.Sprintf("/load%d-", time.Now().UnixNano())
		l, err = clients.Start(wait.WithTimeout(e.T, waitTimeout), o)
		return err
	})
	e.Cleanup(l.Abandon)
	return &load{l, e}
}

// awaitWrites waits until n more writes have been acknowledged.
func (l *load) awaitWrites(n int64) {
	l.e.Helper()
	l.moreWithin(n, waitTimeout)
}

func (l *load) moreWithin(n int64, d time.Duration) {
	l.e.Helper()
	require.NoError(l.e.T, l.AwaitWrites(wait.WithTimeout(l.e.T, d), n))
}

// end stops the writers.
func (l *load) end() {
	l.e.Helper()
	if err := l.Stop(); err != nil {
		l.e.Error(err)
	}
}

// checkAckedWrites checks that the tree has every acknowledged write.
func (l *load) checkAckedWrites(tree clients.Tree) {
	l.e.Helper()
	for _, c := range checks.CheckWrites(l.RequestLogs(), tree) {
		l.e.Error(c)
	}
	l.e.Log(l.Load)
	if l.AckedWrites() == 0 {
		l.e.Error("the load made no progress")
	}
}

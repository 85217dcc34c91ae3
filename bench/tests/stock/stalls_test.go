//go:build integration

package stock_test

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/wire"
)

// pinglessTimeout is a session timeout so long that every wait of a test ends before a client's first ping.
const pinglessTimeout = 10 * time.Minute

// TestMatrix_NoMessageWaitsForAPing: a reply or event that a library notices only when more data arrives fails this test.
// The drivers connect without a wire checker, so that they see the server's own TLS. TROUPE_LONG=1 runs kazoo with mTLS
// and SASL, and TROUPE_MATRIX=all every library in every way that it can connect.
func TestMatrix_NoMessageWaitsForAPing(t *testing.T) {
	kinds := append(slices.Clone(driverKinds), compressingClickHouse)
	ways := securities
	if !isFullMatrix(t) {
		kinds = slices.DeleteFunc(kinds, func(k driverKind) bool { return k.name != currentKazoo })
		ways = []security{mTLSAndSASL}
	}
	for _, way := range ways {
		t.Run(way.String(), func(t *testing.T) {
			m := startMatrix(t, way, kinds)
			for _, k := range m.kinds {
				m.drivers = append(m.drivers, startDriver(t, k.name, m.command(t, k, k.name), m.here, pinglessTimeout))
			}
			m.expectAllMessages(t, "start")

			m.changeCache(t, 50)
			m.expectAllMessages(t, "events of one multi")

			// The recursive caches ask for all of these values at once, which is more than a socket holds.
			m.each(t, func(d *driver) error { return d.process.Signal(syscall.SIGSTOP) })
			m.apply(t, []wire.Request{createOp("/cache/large", nil)})
			for i := range 12 {
				m.apply(t, []wire.Request{createOp(fmt.Sprint("/cache/large/", i), make([]byte, 800_000))})
			}
			m.each(t, func(d *driver) error { return d.process.Signal(syscall.SIGCONT) })
			m.changeCache(t, 10)
			m.expectAllMessages(t, "large replies")

			m.stopDriversThatCannotReconnect(t)
			// aiozk notices a closed connection only when its next ping times out, on Apache ZooKeeper too.
			m.stopDriver(t, "aiozk")
			m.failover(t)
			m.expectAllMessages(t, "failover")
		})
	}
}

// expectAllMessages waits for each client's cache, and for the replies to pipelined writes.
func (m *matrix) expectAllMessages(t *testing.T, after string) {
	t.Log("after:", after)
	for _, d := range m.drivers {
		m.awaitCache(t, d)
		want := d.successful + 52
		require.NoError(t, errors.Join(d.write(100, 50), d.write(100_000, 2)))
		if d.successful != want {
			t.Errorf("%s: %d writes have failed", d.name, want-d.successful)
		}
	}
}

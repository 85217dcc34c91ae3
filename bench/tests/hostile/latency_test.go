//go:build integration

package hostile

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/bench/tests/servertest"
)

const measurementPairs = 3 // number of pairs of measurements

// TestLatency_OfNormalClientUnderAttack measures a well-behaved client's p99 latency for every attacker:
// alternately while a discarding server is attacked (the baseline) and while the client's own server is. It prints the
// medians. It fails only if the client has an error, or if the server leaks: the latency of a write depends on the disk.
func TestLatency_OfNormalClientUnderAttack(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.ExpectAlarms(t, "client_memory_evicted", "descriptors_evicted")
	if !long {
		t.Skip("takes minutes; TROUPE_HOSTILE=long")
	}
	discarder := startDiscarder(t)
	var table strings.Builder
	fmt.Fprintf(&table, "\n| attacker | outcome | server's memory, at most | p99, discarded | p99, attacked |\n|---|---|---|---|---|\n")
	for _, a := range clientAttackers() {
		t.Run(a.name, func(t *testing.T) { measure(t, &a, discarder, &table) })
	}
	t.Log(table.String())
}

func measure(t *testing.T, a *attacker, discarder string, table *strings.Builder) {
	s := a.victim(t)
	if a.prepare != nil {
		prepare(t, a, s.Addr)
	}
	n := newBystander(t, s.Addr)
	before := usage(t, s)
	forgetPeak(t, s.Pid())
	var last *outcome
	p99 := func(addr string, waitTimeout time.Duration) time.Duration {
		n.order(t, forget)
		last = a.run(t.Context(), addr, defaultAttackDuration(), waitTimeout)
		d := n.order(t, tell).P99
		n.check(t)
		awaitNoLeaks(t, s, before) // leftover work would disturb the next measurement
		return d
	}
	var base, attacked []time.Duration
	for range measurementPairs {
		base = append(base, p99(discarder, 0))
		attacked = append(attacked, p99(s.Addr, waitTimeout))
	}
	slices.Sort(base)
	slices.Sort(attacked)
	b, x := base[measurementPairs/2], attacked[measurementPairs/2]
	fmt.Fprintf(table, "| %s | %v | %d MiB | %.2f ms | %.2f ms |\n", a.name, last, peak(t, s.Pid()), ms(b), ms(x))
}

func ms(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

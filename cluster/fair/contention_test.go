package fair

import (
	"testing"
	"time"
)

func TestContention_ArisesBetweenUnequalConnectionsOfOneClient(t *testing.T) {
	for _, c := range []struct {
		name  string
		costs []float64 // each connection's cost per millisecond
		want  bool
	}{
		{"one heavy", []float64{500}, false},
		{"equal", []float64{100, 100, 100}, false},
		{"similar", []float64{100, 30, 60}, false},
		{"unequal but light", []float64{0.5, 0.01}, false},
		{"light beside heavy", []float64{100, 100, 1}, true},
	} {
		var contention ContentionDetector
		conns, now := make([]Usage, len(c.costs)), time.Duration(0)
		for ; now < 5*time.Second; now += time.Millisecond {
			for i, cost := range c.costs {
				contention.Observe(Client{"ip", "10.0.0.1"}, &conns[i], cost, now)
			}
			if got := contention.Contended(now); got != c.want && now > time.Second/10 {
				t.Fatalf("%s: contended at %v = %v, want %v", c.name, now, got, c.want)
			}
		}
		now += imbalanceMemory
		contention.Observe(Client{"ip", "10.0.0.1"}, new(Usage), 1, now)
		if contention.Contended(now) {
			t.Errorf("%s: a new connection contends with idle ones", c.name)
		}
	}
}

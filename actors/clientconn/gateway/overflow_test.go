package gateway

import (
	"net/netip"
	"testing"
)

func TestOverflow_DropsTheOldestConnectionOfTheBusiestAddress(t *testing.T) {
	var o overflowQueue
	probe, flood := &overflowConn{ip: netip.MustParseAddr("10.0.0.1")}, make([]overflowConn, 3*maxOverflow)
	o.add(probe)
	for i := range flood {
		flood[i].ip = netip.MustParseAddr("10.0.0.2")
		var want *overflowConn
		if oldest := i - (maxOverflow - 1); oldest >= 0 {
			want = &flood[oldest]
		}
		if got := o.add(&flood[i]); got != want {
			t.Fatalf("connection %d of the flood dropped %p, want %p", i, got, want)
		}
	}
}

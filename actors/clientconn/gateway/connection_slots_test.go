package gateway

import (
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"troupe/actors/actortest/require"
	"troupe/wire"
)

func TestSlots_ClientOverALimitIsRefusedUntilAnotherLeaves(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.tell(&SetLimits{PerAddress: 1, Total: 2})
		first := f.connect(1)
		time.Sleep(time.Second)
		f.expect("open closed open closed", first, f.dial(1), f.connect(2), f.dial(3))
		require.NoError(f, first.Close())
		synctest.Wait()
		f.expect("open closed", f.connect(1), f.dial(3))
	})
}

func TestSlots_SilentConnectionYieldsToOneClientThatAsksForASession(t *testing.T) {
	for host, limits := range map[byte]*SetLimits{1: {PerAddress: 1}, 2: {Total: 1}} {
		withFixture(t, func(f *fixture) {
			f.tell(limits)
			silent := f.dial(1)
			f.expect("open closed", silent, f.dial(host))
			time.Sleep(silenceGrace)
			first, second := f.dial(host), f.dial(host)
			f.expect("open open open", silent, first, second)
			f.expect("closed open closed", silent, f.askForSession(first), f.askForSession(second))
		})
	}
}

func TestSlots_BusiestAddressLosesItsNewestConnectionWhenDescriptorsRunOut(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.gateway.limits.maxByDescriptors = 4
		oldest, middle, newest, bystander := f.connect(1), f.connect(1), f.connect(1), f.connect(2)
		probe := f.dial(1)
		f.expect("closed open", f.connect(1), f.connect(3))
		f.expect("open open closed open open", oldest, middle, newest, bystander, probe)

		console, far := pipeFrom(4)
		far.IDs = []wire.ID{{Scheme: "sasl", ID: "ann"}}
		f.tell(&AcceptInProcess{far})
		f.expect("open closed open", oldest, middle, f.askForSession(console))
		if got, want := fmt.Sprint(f.identities), "[{ip 192.0.2.4} {sasl ann}]"; got != want {
			f.Errorf("the in-process session has the identities %s, want %s", got, want)
		}
	})
}

func TestSlots_FloodOverTheLimitClosesOnlyItsOwnConnections(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.gateway.limits.maxByDescriptors = 1
		established, probe, first := f.connect(1), f.dial(2), f.dial(3)
		for range maxOverflow {
			f.dial(3)
		}
		f.expect("open open closed", established, probe, first)
	})
}

func TestSlots_FewEvictionsMayBeInProgress(t *testing.T) {
	l := newLimits(0, 0, 100)
	for i := range 200 {
		l.admit(netip.AddrFrom4([4]byte{192, 0, 2, byte(i / 100)}))
	}
	if l.open != 100+maxEvicting {
		t.Errorf("%d connections are open, want %d", l.open, 100+maxEvicting)
	}
}

func TestSlots_ConnectionThatWasDroppedFromTheOverflowGetsNone(t *testing.T) {
	g := &Gateway{limits: newLimits(0, 0, 0)}
	dropped := new(client)
	dropped.slot.Store(slotPending)
	if _, err := g.claimSlot(dropped); err == nil || g.limits.open != 0 {
		t.Errorf("got %v, and %d slots are taken; want an error and none", err, g.limits.open)
	}
}

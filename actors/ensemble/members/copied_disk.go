package members

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"troupe/actors/config"
	"troupe/actors/ensemble/resolver"
	"troupe/cluster/bootstrap"
	"troupe/cluster/membership"
	"troupe/wire/ctxtime"
	"troupe/wire/peermsg"
)

// machineLookupTimeout bounds one round of DNS lookups for a hold, and is the pause between two rounds.
const machineLookupTimeout = time.Second

var errDialHeld = errors.New("this server does not dial the stored members until one calls, because its server.N lines name none of them: " +
	"if the ensemble has moved, stop all servers, run 'troupe ensemble recover' on each, and start them. For a test system, add --copy. " +
	"After an earlier recovery, add --again")

var errSelfManagedDialHeld = errors.New("this server does not dial the stored members until one calls, because its ensemble.servers " +
	"names none of them: if only this member has moved, add another member there. For a test system, see 'troupe help membership'")

// dialHold carries out a membership.Hold, and implements link.DialHold.
type dialHold struct {
	current atomic.Pointer[membership.Hold] // nil if the server may dial all members
}

// holdAtStart returns the hold with which a server starts on this machine, or nil.
func holdAtStart(start membership.Start, cfg *config.Config, names *resolver.Resolver) *membership.Hold {
	hold := start.Hold()
	if hold == nil {
		return nil
	}
	return remainderOnThisMachine(context.Background(), hold, cfg, names)
}

// remainderOnThisMachine ignores failed lookups: they prove nothing, and are repeated.
func remainderOnThisMachine(ctx context.Context, hold *membership.Hold, cfg *config.Config, names *resolver.Resolver) *membership.Hold {
	ctx, cancel := context.WithTimeout(ctx, machineLookupTimeout)
	defer cancel()
	local, _ := net.InterfaceAddrs()
	return hold.RemainderOn(membership.Machine{
		ListensOnAllIPs: cfg.QuorumListenOnAllIPs,
		Advertised:      serversAt(cfg.Gather.Own),
		Seeds: func() membership.Membership {
			seeds, _ := names.ResolveSeeds(ctx, cfg.Gather.Names)
			return serversAt(seeds...)
		},
		HasIP: func(ip netip.Addr) bool {
			return ip.IsLoopback() || slices.ContainsFunc(local, func(a net.Addr) bool {
				network, isIP := a.(*net.IPNet)
				return isIP && network.IP.Equal(ip.AsSlice())
			})
		},
		Lookup: func(host string) []netip.Addr {
			ips, _ := names.LookupHost(ctx, host)
			return ips
		},
	})
}

// serversAt returns a partial line for each valid host:port.
func serversAt(addresses ...string) (l membership.Membership) {
	for _, address := range addresses {
		if s, ok := serverAt(0, address); ok {
			l.Servers = append(l.Servers, s)
		}
	}
	return l
}

// watchHold runs while the hold lasts. It repeats the lookups, since DNS may have been down at the start.
func (a *membersActor) watchHold(hold *membership.Hold) {
	for ctxtime.Sleep(a.ctx, machineLookupTimeout) == nil {
		isHeld := func(s membership.Server) bool { return hold.Forbids(s.QuorumAddress()) }
		haveAllMoved := hold.IsSelfManaged() && !slices.ContainsFunc(a.active.Load().Servers, isHeld) // a new member may get an old address
		var rest *membership.Hold
		if a.hold.isActive() && !haveAllMoved {
			rest = remainderOnThisMachine(a.ctx, hold, a.o.Config, a.o.Network.Resolver())
		}
		if rest == hold {
			continue
		}
		a.hold.current.CompareAndSwap(hold, rest) // a call may have ended the hold meanwhile
		a.send(&holdEnded{})
		if hold = rest; hold == nil {
			return
		}
	}
}

// storeHold records the hold for the next start. It must precede the first link, and later run within membersActor.write.
func (e *Ensemble) storeHold() error {
	return e.updateMemberState(func(p *bootstrap.MemberState) { p.HeldAddresses = e.hold.current.Load().Addresses() })
}

func (d *dialHold) isActive() bool { return d.current.Load() != nil }

// CheckDial implements link.DialHold.
func (d *dialHold) CheckDial(address string) error {
	switch hold := d.current.Load(); {
	case !hold.Forbids(address):
		return nil
	case hold.IsSelfManaged():
		return errSelfManagedDialHeld
	}
	return errDialHeld
}

// OnHello implements link.DialHold.
func (d *dialHold) OnHello(h peermsg.Hello) {
	if hold := d.current.Load(); hold != nil && h.SplitBrainInfo != nil && hold.EndsWithCallFrom(listingOf(h.SplitBrainInfo)) {
		d.current.Store(nil)
	}
}

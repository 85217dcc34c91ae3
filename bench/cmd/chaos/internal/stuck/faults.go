// Package stuck has the faults that block or slow down one part of one server, while the rest of that server goes on. They
// bring their own clients and checks.
package stuck

import (
	"errors"
	"slices"

	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/volume"
	"troupe/bench/servers"
	"troupe/bench/servers/alarms"
)

var faults = []chaos.Registration{
	{Fault: HangDisk, Description: "the file system with a server's data and log is frozen (needs root and loop devices)"},
	{Fault: BlockOutput, Description: "nobody reads a server's standard output and standard error"},
	{Fault: StallActor, Description: "a server's actors of one kind are stuck at their next message", Needs: chaos.NeedsFaultSocket},
	{Fault: SlowLink, Description: "under a burst of writes, the leader sends at 1 Mbit/s, or a learner receives at 1 to 3 Mbit/s and the leadership is transferred"},
	{Fault: SlowActor, Description: "a server's actors of one kind take 300 ms for every message", Needs: chaos.NeedsFaultSocket},
}

func init() {
	for _, f := range faults {
		f.Workloads = []string{chaos.RequestsWorkload, "production"}
		f.Duration = minStuckTime
		chaos.Register(f)
	}
}

// Has reports whether a fault is one of this package.
func Has(f chaos.Fault) bool {
	return slices.ContainsFunc(faults, func(r chaos.Registration) bool { return r.Fault == f })
}

// CheckFault returns why a fault of this package cannot be injected with these options, or nil.
func CheckFault(o *chaos.Options, f chaos.Fault) error {
	if Has(f) && (o.Target != string(servers.Troupe) || o.Network != chaos.NamespaceNetwork) {
		return errors.New("needs Troupe's servers, and a network namespace for each (--network lan)")
	}
	return nil
}

// CheckMachine returns why this machine cannot inject a fault of this package, or nil.
func CheckMachine(o *chaos.Options, f chaos.Fault) error {
	if f == HangDisk {
		return volume.CheckSupported(o.Dir)
	}
	return nil
}

// AlarmsOf returns the alarms that a fault of this package explains on the server that it hits.
func AlarmsOf(f chaos.Fault) []string {
	if f == HangDisk || f == StallActor || f == SlowActor {
		return alarms.OfStuck
	}
	return nil
}

package model

import "time"

// Machine is the hardware of each server.
type Machine struct {
	Cores     float64       // number of cores, each as fast as those of the sweep's machine
	Bytes     float64       // network bandwidth, in bytes per second
	Sync      time.Duration // the time of a disk sync
	RoundTrip time.Duration // network round trip between two servers
}

// ReferenceMachine is the hardware of the published predictions: two cores and gigabit Ethernet, as in the ZooKeeper
// paper, and a 1 ms fsync. The cores are faster than the paper's.
var ReferenceMachine = Machine{Cores: 2, Bytes: 125e6, Sync: time.Millisecond, RoundTrip: 200 * time.Microsecond}

// ReferenceOutstanding is the number of outstanding requests in the published predictions. The paper's 250 clients had
// up to 100 each.
const ReferenceOutstanding = 25_000

// Ensemble is an ensemble and its load, for a prediction.
type Ensemble struct {
	Voters, Observers int
	Reads             float64 // share of all operations, 0 to 1
	Outstanding       int     // requests that all clients together keep outstanding
}

// Bottleneck is the resource that limits the throughput.
type Bottleneck string

// The limits.
const (
	Leader  Bottleneck = "leader's cores"
	Others  Bottleneck = "other servers' cores"
	Network Bottleneck = "leader's network"
	Waiting Bottleneck = "requests outstanding"
)

// Predict is the highest rate of an ensemble in operations per second, and what limits it.
func (c *Costs) Predict(e Ensemble, m Machine) (rate float64, by Bottleneck) {
	servers := float64(e.Voters + e.Observers)
	others := servers - 1
	w, r := 1-e.Reads, e.Reads/servers // writes of the ensemble and reads of one server, per operation
	const micros = 1e6
	leader := w*(c.Write+c.WritePeer*others) + r*c.Read
	rate, by = m.Cores*micros/leader, Leader
	least := func(limit float64, of Bottleneck) {
		if limit < rate {
			rate, by = limit, of
		}
	}
	if others > 0 {
		least(m.Cores*micros/(w*(c.Follow+c.FollowClient/servers)+r*c.Read), Others)
	}
	least(m.Bytes/(w*(c.WriteBytes/servers+c.PeerBytes*others)+r*c.ReadBytes), Network)
	if wait := w * (m.Sync + 2*m.RoundTrip).Seconds(); wait > 0 && others > 0 { // a write takes one fsync and two round trips: follower to leader, and leader to quorum
		least(float64(e.Outstanding)/wait, Waiting)
	} else if wait := w * m.Sync.Seconds(); wait > 0 {
		least(float64(e.Outstanding)/wait, Waiting)
	}
	return rate, by
}

// TotalCPU returns the CPU time, in microseconds, that all servers of an ensemble without observers spend on one
// operation.
func (c *Costs) TotalCPU(voters int, reads float64) float64 {
	others := float64(voters - 1)
	follow := 0.0
	if voters > 1 {
		follow = c.Follow + c.FollowClient/float64(voters)
	}
	return (1-reads)*(c.Write+(c.WritePeer+follow)*others) + reads*c.Read
}

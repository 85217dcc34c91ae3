package model

import "time"

// Machine is the hardware of each server.
type Machine struct {
	Cores          float64       `json:"cores"`          // number of cores, each as fast as those of the benchmark machine
	BytesPerSecond float64       `json:"bytesPerSecond"` // network bandwidth, in bytes per second
	FsyncTime      time.Duration `json:"fsyncTime"`      // the time of a disk sync
	RoundTrip      time.Duration `json:"roundTrip"`      // network round trip between two servers
}

// ReferenceMachine is the hardware of the published predictions: two cores and gigabit Ethernet, as in the ZooKeeper
// paper, and a 1 ms fsync. The cores are faster than the paper's.
var ReferenceMachine = Machine{Cores: 2, BytesPerSecond: 125e6, FsyncTime: time.Millisecond, RoundTrip: 200 * time.Microsecond}

// ReferenceOutstandingRequests is the number of outstanding requests in the published predictions. The paper's 250 clients had
// up to 100 each.
const ReferenceOutstandingRequests = 25_000

// Ensemble is an ensemble and its load, for a prediction.
type Ensemble struct {
	Voters, Observers int
	ReadFraction      float64 // fraction of operations that are reads, from 0 to 1
	Outstanding       int     // requests that all clients together keep outstanding
}

// Bottleneck is the resource that limits the throughput.
type Bottleneck string

// The resources that can limit an ensemble's throughput.
const (
	LeaderBound   Bottleneck = "leader's cores"
	FollowerBound Bottleneck = "other servers' cores"
	NetworkBound  Bottleneck = "leader's network"
	LatencyBound  Bottleneck = "requests outstanding"
)

// Predict is the highest rate of an ensemble in operations per second, and what limits it.
func (c *OperationCosts) Predict(e Ensemble, m Machine) (rate float64, by Bottleneck) {
	servers := float64(e.Voters + e.Observers)
	others := servers - 1
	w, r := 1-e.ReadFraction, e.ReadFraction/servers // per client operation: writes that the ensemble handles, and reads that one server handles
	const micros = 1e6
	leader := w*(c.LeaderWriteCPU+c.LeaderCPUPerFollower*others) + r*c.ReadCPU
	rate, by = m.Cores*micros/leader, LeaderBound
	least := func(limit float64, of Bottleneck) {
		if limit < rate {
			rate, by = limit, of
		}
	}
	if others > 0 {
		least(m.Cores*micros/(w*(c.FollowerWriteCPU+c.ForwardingCPU/servers)+r*c.ReadCPU), FollowerBound)
	}
	least(m.BytesPerSecond/(w*(c.WriteBytes/servers+c.PeerBytes*others)+r*c.ReadBytes), NetworkBound)
	// a write takes one fsync and two round trips: follower to leader, and leader to quorum
	if wait := w * (m.FsyncTime + 2*m.RoundTrip).Seconds(); wait > 0 && others > 0 {
		least(float64(e.Outstanding)/wait, LatencyBound)
	} else if wait := w * m.FsyncTime.Seconds(); wait > 0 {
		least(float64(e.Outstanding)/wait, LatencyBound)
	}
	return rate, by
}

// TotalCPU returns the CPU time, in microseconds, that all servers of an ensemble without observers spend on one
// operation.
func (c *OperationCosts) TotalCPU(voters int, reads float64) float64 {
	others := float64(voters - 1)
	follow := 0.0
	if voters > 1 {
		follow = c.FollowerWriteCPU + c.ForwardingCPU/float64(voters)
	}
	return (1-reads)*(c.LeaderWriteCPU+(c.LeaderCPUPerFollower+follow)*others) + reads*c.ReadCPU
}

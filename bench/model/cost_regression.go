package model

import (
	"errors"
	"fmt"

	"troupe/bench/load"
	"troupe/bench/report"
	"troupe/bench/sweep"
)

// OperationCosts are the costs of one operation: microseconds of CPU time, and bytes on the network.
type OperationCosts struct {
	Target string `json:"target"`
	// ReadCPU is the CPU time of a read on the server that answers it.
	ReadCPU float64 `json:"readCPU"`
	// LeaderWriteCPU is the leader's CPU time per write, and LeaderCPUPerFollower the extra CPU time per follower.
	LeaderWriteCPU       float64 `json:"leaderWriteCPU"`
	LeaderCPUPerFollower float64 `json:"leaderCPUPerFollower"`
	// FollowerWriteCPU is a follower's CPU time per write, and ForwardingCPU the extra CPU time on the server that the writing
	// client is connected to.
	FollowerWriteCPU float64 `json:"followerWriteCPU"`
	ForwardingCPU    float64 `json:"forwardingCPU"`
	// ReadBytes and WriteBytes are the bytes between client and server, in both directions; PeerBytes are those
	// between the leader and each other server for a write.
	ReadBytes  float64 `json:"readBytes"`
	WriteBytes float64 `json:"writeBytes"`
	PeerBytes  float64 `json:"peerBytes"`
}

// FitCosts derives a target's costs at one read percentage. The sweep must include that percentage and 100 %, for at least
// two sizes, one of them an ensemble. Costs depend on the percentage, because more reads mean smaller write batches.
func FitCosts(r *sweep.Report, target string, readPercent int) (OperationCosts, error) {
	c := OperationCosts{Target: target}
	if target == load.ExternalTarget {
		return c, errors.New("the model needs the servers' CPU time, which a sweep with --connect does not measure")
	}
	var leaders, follows, wires line
	var reads, readBytes []float64
	for i := range r.Sizes {
		if read := r.Sizes[i].SamplesOf(100, target); read != nil {
			reads, readBytes = append(reads, read.Median.ServerCPU), append(readBytes, read.Median.NetworkBytesPerOp)
		}
	}
	c.ReadCPU, c.ReadBytes = report.Median(reads), report.Median(readBytes)
	share := float64(readPercent) / 100
	for i := range r.Sizes {
		size := &r.Sizes[i]
		mixed, servers, others := size.SamplesOf(readPercent, target), float64(size.Members()), float64(size.Members()-1)
		if mixed == nil {
			continue
		}
		m := &mixed.Median
		// cost of a write, from the mean cost of an operation and the cost of a read
		of := func(all, read float64) float64 { return (all - share*read) / (1 - share) }
		wires.add(others, of(m.NetworkBytesPerOp, c.ReadBytes))
		if size.Members() == 1 {
			leaders.add(0, of(m.ServerCPU, c.ReadCPU))
			continue
		}
		if m.LeaderCPU == 0 {
			return c, fmt.Errorf("%s, %d servers: the sweep lacks the leader's CPU time", target, size.Servers)
		}
		leaders.add(others, of(m.LeaderCPU, c.ReadCPU/servers))
		follows.add(1/servers, of((m.ServerCPU-m.LeaderCPU)/others, c.ReadCPU/servers))
	}
	if len(reads) < 2 || len(leaders.x) < 2 || len(follows.x) == 0 || readPercent >= 100 {
		return c, fmt.Errorf("%s: the sweep needs %d %% and 100 %% of reads for two ensemble sizes, one of them larger than 1", target, readPercent)
	}
	c.LeaderWriteCPU, c.LeaderCPUPerFollower = leaders.fit()
	c.FollowerWriteCPU, c.ForwardingCPU = follows.fit()
	c.WriteBytes, c.PeerBytes = wires.fit()
	return c, nil
}

// line is a set of points for a linear regression.
type line struct{ x, y []float64 }

func (l *line) add(x, y float64) { l.x, l.y = append(l.x, x), append(l.y, y) }

// fit returns the least-squares line with a non-negative intercept and slope, since costs can't be negative.
func (l *line) fit() (at0, slope float64) {
	n := float64(len(l.x))
	var x, y, xx, xy float64
	for i := range l.x {
		x, y = x+l.x[i]/n, y+l.y[i]/n
	}
	for i := range l.x {
		xx, xy = xx+(l.x[i]-x)*(l.x[i]-x), xy+(l.x[i]-x)*(l.y[i]-y)
	}
	if xx > 0 {
		slope = max(xy/xx, 0)
	}
	at0 = y - slope*x
	if at0 >= 0 {
		return at0, slope
	}
	var through, square float64 // the intercept would be negative, so fit a line through the origin
	for i := range l.x {
		through, square = through+l.x[i]*l.y[i], square+l.x[i]*l.x[i]
	}
	return 0, through / square
}

package differential

import (
	"errors"
	"fmt"
	"slices"
	"sync"
)

// ServerPair runs each script step on Apache ZooKeeper and on Troupe at the same time.
type ServerPair struct{ apache, troupe *Target }

// NewServerPair connects to two fresh servers or ensembles.
func NewServerPair(apache, troupe ServerAddrs) *ServerPair {
	p := &ServerPair{NewTarget(apache), NewTarget(troupe)}
	p.apache.MayStall = true
	return p
}

// StallPings returns how often a stalled ZooKeeper had to be pinged.
func (p *ServerPair) StallPings() int { return p.apache.StallPings }

// Close closes all connections.
func (p *ServerPair) Close() {
	p.apache.Close()
	p.troupe.Close()
}

// Run runs one step on both servers, and returns the difference between their replies, or nil if there is none or it is
// intended. An error means that a server did not answer.
func (p *ServerPair) Run(step *Step) (*Difference, error) {
	var lines [2][]string
	var errs [2]error
	var both sync.WaitGroup
	for i, side := range []*Target{p.apache, p.troupe} {
		both.Go(func() { lines[i], errs[i] = side.Run(step) })
	}
	both.Wait()
	if errors.Is(errs[0], errNotOpen) && errors.Is(errs[1], errNotOpen) {
		return nil, nil // shrinking has removed the step that opened this connection
	}
	for i, name := range []string{"apache", "troupe"} {
		if errs[i] != nil {
			return nil, fmt.Errorf("%s: %s: %w", name, step.Text(), errs[i])
		}
	}
	if slices.Equal(lines[0], lines[1]) || explain(step.Text(), lines[0], lines[1]) != nil {
		return nil, nil
	}
	return &Difference{Step: step.Text(), ApacheReplies: lines[0], TroupeReplies: lines[1]}, nil
}

// Shrink minimizes a failing sequence of steps, within a budget of attempts. It removes large chunks first, and single
// requests of bursts last.
func Shrink(steps []Step, tries int, fails func([]Step) bool) []Step {
	for size := len(steps) / 2; size > 0; size /= 2 {
		for end := len(steps); end > 0 && tries > 0; end -= size {
			start := max(0, end-size)
			less := slices.Concat(steps[:start], steps[end:])
			if tries--; fails(less) {
				steps = less
			}
		}
	}
	for i := len(steps) - 1; i >= 0; i-- {
		for j := len(steps[i].Burst) - 1; j >= 0 && tries > 0; j-- {
			less := slices.Clone(steps)
			less[i].Burst = slices.Delete(slices.Clone(steps[i].Burst), j, j+1)
			if tries--; len(less[i].Burst) > 0 && fails(less) {
				steps = less
			}
		}
	}
	return steps
}

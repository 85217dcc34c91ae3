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
	p.apache.MayStallRequests = true
	return p
}

// UnblockingPings returns how often a stalled ZooKeeper had to be pinged.
func (p *ServerPair) UnblockingPings() int { return p.apache.UnblockingPings }

// Close closes all connections.
func (p *ServerPair) Close() {
	p.apache.Close()
	p.troupe.Close()
}

// Run runs one step on both servers, and returns the difference between their replies, or nil if there is none or it is
// intended. An error means that a server did not answer.
func (p *ServerPair) Run(step *ScriptStep) (*Difference, error) {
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
	if slices.Equal(lines[0], lines[1]) || intendedDifferenceFor(step.Text(), lines[0], lines[1]) != nil {
		return nil, nil
	}
	return &Difference{StepText: step.Text(), ApacheReplies: lines[0], TroupeReplies: lines[1]}, nil
}

// Shrink minimizes a failing sequence of steps, within a budget of attempts. It removes large chunks first, and single
// requests of bursts last.
func Shrink(steps []ScriptStep, maxAttempts int, fails func([]ScriptStep) bool) []ScriptStep {
	for size := len(steps) / 2; size > 0; size /= 2 {
		for end := len(steps); end > 0 && maxAttempts > 0; end -= size {
			start := max(0, end-size)
			less := slices.Concat(steps[:start], steps[end:])
			maxAttempts--
			if fails(less) {
				steps = less
			}
		}
	}
	for i := len(steps) - 1; i >= 0; i-- {
		for j := len(steps[i].PipelinedSteps) - 1; j >= 0 && maxAttempts > 0; j-- {
			less := slices.Clone(steps)
			less[i].PipelinedSteps = slices.Delete(slices.Clone(steps[i].PipelinedSteps), j, j+1)
			maxAttempts--
			if len(less[i].PipelinedSteps) > 0 && fails(less) {
				steps = less
			}
		}
	}
	return steps
}

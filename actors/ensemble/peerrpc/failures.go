package peerrpc

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"troupe/actors/ensemble/quorumport"
)

// A link may work while requests do not, because it is older than a firewall rule or than a new secret. These many
// consecutive failures are reported. Either takes about half a minute.
const (
	maxFailedQueries     = 10
	maxFailedComparisons = 3
)

// failureStreak counts the consecutive failures of one kind of periodic request.
type failureStreak struct {
	count, limit int
	last         error
}

// lasting returns the last error if the streak has reached its limit.
func (s *failureStreak) lasting() error {
	if s.count < s.limit {
		return nil
	}
	return s.last
}

// record notes the result of a periodic request, and logs when failures begin to last.
func (e *Endpoint) record(l *linkState, s *failureStreak, err error) {
	e.mu.Lock()
	wasReported := l.failure() != ""
	s.count++
	s.last = err
	if err == nil {
		s.count = 0
	}
	failure := l.failure()
	e.mu.Unlock()
	if failure != "" && !wasReported {
		e.log.Warn().Str("code", "peer_requests_failing").Int64("peer", int64(l.hello.Server)).Str("why", failure).
			Msg("the link to a peer is up, but requests to it keep failing")
	}
}

func (l *linkState) failure() string {
	err := cmp.Or(l.queries.lasting(), l.comparisons.lasting())
	if err == nil {
		return ""
	}
	return fmt.Sprintf("the link to server %d is up, but requests to its quorum port keep failing (%s), so 'troupe top', the comparison of "+
		"credentials or a repair may fail: check the firewall, this server's source address, and the quorum secret or certificates",
		l.hello.Server, quorumport.ErrorWithoutPorts(err))
}

// Failures describes the peers whose link is up, but to which requests keep failing.
func (e *Endpoint) Failures() (all []string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(e.linked)) {
		if failure := e.linked[id].failure(); failure != "" {
			all = append(all, failure)
		}
	}
	return all
}

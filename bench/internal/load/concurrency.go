package load

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Concurrency is the number of sessions of a load, and the number of requests that each keeps outstanding.
type Concurrency struct {
	Sessions    int `json:"sessions"`
	Outstanding int `json:"outstanding"`
}

// ConcurrencyLevels are the concurrency levels of the published tables.
var ConcurrencyLevels = []Concurrency{{1, 1}, {50, 1}, {10, 40}}

const (
	maxSessions    = 10000
	maxOutstanding = 1000 // per session; servers do not read further ahead than this
)

// ParseConcurrency parses a concurrency such as 10x40: 10 sessions with 40 outstanding requests each.
func ParseConcurrency(s string) (Concurrency, error) {
	bad := fmt.Errorf("shape %q: want sessions x outstanding, such as 10x40; at most %dx%d", s, maxSessions, maxOutstanding)
	left, right, found := strings.Cut(s, "x")
	sessions, err := strconv.Atoi(left)
	if !found || err != nil || sessions < 1 || sessions > maxSessions {
		return Concurrency{}, bad
	}
	outstanding, err := strconv.Atoi(right)
	if err != nil || outstanding < 1 || outstanding > maxOutstanding {
		return Concurrency{}, bad
	}
	return Concurrency{sessions, outstanding}, nil
}

// String returns the concurrency as the report's tables show it.
func (s Concurrency) String() string {
	switch {
	case s.Outstanding > 1:
		return fmt.Sprintf("%d sessions x %d outstanding", s.Sessions, s.Outstanding)
	case s.Sessions == 1:
		return "1 synchronous client"
	}
	return fmt.Sprintf("%d synchronous clients", s.Sessions)
}

// limitedTo returns the shape with at most n outstanding requests in all. It keeps as many sessions as it can.
func (s Concurrency) limitedTo(n uint64) Concurrency {
	sessions := min(uint64(s.Sessions), n)
	return Concurrency{Sessions: int(sessions), Outstanding: int(min(uint64(s.Outstanding), n/sessions))}
}

// limitShapes limits each shape, and drops those that then repeat.
func limitShapes(shapes []Concurrency, n uint64) (limited []Concurrency) {
	for _, s := range shapes {
		if s = s.limitedTo(n); !slices.Contains(limited, s) {
			limited = append(limited, s)
		}
	}
	return limited
}

// formatShapes returns shapes as --shapes takes them.
func formatShapes(shapes []Concurrency) string {
	var words []string
	for _, s := range shapes {
		words = append(words, fmt.Sprintf("%dx%d", s.Sessions, s.Outstanding))
	}
	return strings.Join(words, ",")
}

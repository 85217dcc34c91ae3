package requesttrace

import (
	"net"
	"slices"
	"strings"
	"time"

	"troupe/cluster/fair"
	"troupe/wire"
)

// Filter selects the lines of a trace. A line must meet all conditions, and the zero value selects every line.
type Filter struct {
	Subtree    string // leaves out the lines without a path
	Client     string // a user, an address or a range, as fair.ParseRuleKey returns it
	Session    wire.SessionID
	OnlyErrors bool
	SlowerThan time.Duration // leaves out the lines without a latency
}

// SelectsSession reports whether a session's lines may be selected. address has a port, and users have their schemes.
func (f *Filter) SelectsSession(id wire.SessionID, address string, users []string) bool {
	if f.Session != 0 && f.Session != id {
		return false
	}
	if f.Client == "" {
		return true
	}
	if host, _, err := net.SplitHostPort(address); err == nil && (fair.Client{Scheme: "ip", Name: host}).Matches(f.Client) {
		return true
	}
	return slices.ContainsFunc(users, func(user string) bool {
		scheme, name, _ := strings.Cut(user, ":")
		return fair.Client{Scheme: scheme, Name: name}.Matches(f.Client)
	})
}

// SelectsOutcome reports whether a line with this result and latency may be selected.
func (f *Filter) SelectsOutcome(result wire.ErrorCode, latency time.Duration) bool {
	if f.OnlyErrors && result == wire.OK {
		return false
	}
	return f.SlowerThan == 0 || latency > f.SlowerThan
}

// SelectsPath reports whether a line with this path, which may be "", may be selected.
func (f *Filter) SelectsPath(path string) bool {
	rest, hasPrefix := strings.CutPrefix(path, f.Subtree)
	if !hasPrefix {
		return false
	}
	return f.Subtree == "" || f.Subtree == "/" || rest == "" || rest[0] == '/'
}

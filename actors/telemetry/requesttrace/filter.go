package requesttrace

import (
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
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

// ParseFilter reads the parameters of the admin command trace, which are named as the flags of "troupe trace". An error
// begins with the parameter's name. An empty value is an error, so that a script's unset variable does not select everything.
func ParseFilter(params url.Values) (f Filter, err error) {
	for _, name := range FilterParameters {
		if !params.Has(name) {
			continue
		}
		if want, ok := f.set(name, params.Get(name)); !ok {
			return Filter{}, fmt.Errorf("%s is %q; want %s", name, params.Get(name), want)
		}
	}
	return f, nil
}

// FilterParameters are the names that ParseFilter reads.
var FilterParameters = []string{"path", "client", "session", "errors", "slower-than"}

func (f *Filter) set(name, value string) (want string, ok bool) {
	var err error
	switch name {
	case "path":
		f.Subtree = value
		if len(value) > 1 {
			f.Subtree = strings.TrimSuffix(value, "/")
		}
		return "the path of a znode, as in /app", wire.ValidKeeperPath(f.Subtree)
	case "client":
		f.Client, ok = fair.ParseRuleKey(value)
		return "a user, an IP address without a port, or a CIDR range such as 10.0.0.0/8", ok
	case "session":
		f.Session, ok = ParseSession(value)
		return "a session id, as in 0x100000a3c41f0007", ok
	case "errors":
		f.OnlyErrors, err = strconv.ParseBool(value)
		return "true or false", err == nil
	}
	f.SlowerThan, err = time.ParseDuration(value)
	return "a duration, as in 50ms", err == nil && f.SlowerThan >= 0
}

// ParseSession parses a session id in hexadecimal with 0x, as logs show it, or in decimal, as JSON does.
func ParseSession(text string) (wire.SessionID, bool) {
	if digits, hex := strings.CutPrefix(strings.ToLower(text), "0x"); hex {
		id, err := strconv.ParseUint(digits, 16, 64)
		return wire.SessionID(id), err == nil && id != 0
	}
	id, err := strconv.ParseInt(text, 10, 64)
	return wire.SessionID(id), err == nil && id != 0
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

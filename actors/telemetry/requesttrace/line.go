package requesttrace

import (
	"strings"
	"time"

	"troupe/wire"
)

// The operations of the lines that are no requests.
const (
	OpConnect       = "connect"
	OpDisconnect    = "disconnect"
	OpExpireSession = "expireSession"
	OpWatchFired    = "watchFired"
)

// Line is one request, watch event or change of a session. The JSON names are part of the admin API.
//
// Invariant: no field has a znode's value, a password, or the hash of a digest identity.
type Line struct {
	Time          time.Time     `json:"time"` // of the reply, by the server's clock
	Server        wire.ServerID `json:"server"`
	Session       string        `json:"session"` // NoSession if the connection has none
	Client        string        `json:"client"`  // address and port; "" if this server does not know them
	Users         []string      `json:"users,omitempty"`
	Op            string        `json:"op"`
	Path          string        `json:"path"`
	Result        string        `json:"result"`
	LatencyMillis *float64      `json:"latency_ms,omitempty"` // nil for a line that is no request
	Watch         string        `json:"watch,omitempty"`      // the kind of watch that the request has set
	Event         string        `json:"event,omitempty"`      // the type of the event that has fired a watch
	Detail        string        `json:"detail,omitempty"`     // for people
	Count         int           `json:"count,omitempty"`      // how many refused connections the line stands for

	FailedOp    string `json:"failed_op,omitempty"`    // the operation of a multi that has failed
	FailedIndex int    `json:"failed_index,omitempty"` // its position, counted from 1

	MissingPermission string   `json:"missing_permission,omitempty"`
	ACLPath           string   `json:"acl_path,omitempty"` // the znode whose ACL has decided
	Identities        []string `json:"identities,omitempty"`

	ExpectedVersion *int64 `json:"expected_version,omitempty"`
	ActualVersion   *int64 `json:"actual_version,omitempty"`
}

// SetLatency sets LatencyMillis.
func (l *Line) SetLatency(d time.Duration) {
	millis := float64(d.Microseconds()) / 1000
	l.LatencyMillis = &millis
}

// cost returns the share of a trace's budget that the line takes. A long line counts as several.
func (l *Line) cost() int64 {
	const bytesPerUnit = 256
	bytes := len(l.Path) + len(l.Detail) + len(l.ACLPath)
	for _, names := range [][]string{l.Users, l.Identities} {
		for _, name := range names {
			bytes += len(name)
		}
	}
	return int64(1 + bytes/bytesPerUnit)
}

// maxPathBytes is the length at which a path is cut. A client may send one of a megabyte.
const maxPathBytes = 1024

// Shorten returns a path for a Line. It is a copy, so that the line keeps no request in memory.
func Shorten(path string) string {
	if len(path) > maxPathBytes {
		return path[:maxPathBytes] + "..."
	}
	return strings.Clone(path)
}

// resultNames has the codes whose error text is not their name.
var resultNames = map[wire.ErrorCode]string{
	wire.OK: "ok", wire.NotEmpty: "NotEmpty", wire.SessionExpired: "SessionExpired", wire.SessionMoved: "SessionMoved",
	wire.EphemeralOnLocal: "EphemeralOnLocalSession", wire.NoWatcher: "NoWatcher", wire.ReconfigDisabled: "ReconfigDisabled",
	wire.SessionClosedSasl: "SessionClosedRequireAuth", wire.QuotaExceeded: "QuotaExceeded", wire.ThrottledOp: "ThrottledOp",
}

// ResultName returns an error code as one word, which is the name of the Java client's exception.
func ResultName(code wire.ErrorCode) string {
	if name, ok := resultNames[code]; ok {
		return name
	}
	return code.Error()
}

// NoSession is the session of a connection that has none.
const NoSession = "0x0"

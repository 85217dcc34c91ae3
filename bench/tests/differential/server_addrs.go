package differential

import (
	"fmt"
	"strings"
	"time"

	"troupe/wire"
)

// ServerAddrs maps the server names that a test script can use to addresses. The default server is "home", which is the
// only one in a standalone deployment. In an ensemble, "home" and "other" are followers, and "leader" is the leader.
type ServerAddrs map[string]string

const (
	homeServer  = "home"
	otherServer = "other"
	leader      = "leader"
)

// destination splits a step's arguments into the server named by on=NAME, "home" by default, and the other arguments.
func destination(args []RequestToken) (where string, rest []RequestToken) {
	where = homeServer
	for _, arg := range args {
		if name, ok := strings.CutPrefix(string(arg), "on="); ok {
			where = name
		} else {
			rest = append(rest, arg)
		}
	}
	return where, rest
}

func (s *Target) dial(where string) (*conn, error) {
	addr, ok := s.servers[where]
	if !ok {
		return nil, fmt.Errorf("there is no server %q", where)
	}
	return dial(addr)
}

var ping = ScriptStep{Op: wire.OpPing.String()}

// catchUp pings on a connection until its server has reached the highest zxid seen on any connection. It returns the
// rendered watch events that arrived meanwhile, followed by the last ping reply.
func (s *Target) catchUp(name string) ([]string, error) {
	var lines []string
	for deadline := time.Now().Add(replyTimeout); ; time.Sleep(catchUpEvery) {
		came, err := s.send(name, []ScriptStep{ping})
		if err != nil {
			return nil, err
		}
		n := len(came) - 1
		lines = append(lines, came[:n]...)
		if s.conns[name] == nil || came[n] == s.upToDate() {
			return append(lines, came[n]), nil
		}
		if time.Now().After(deadline) {
			return nil, fmt.Errorf("behind for %v: %s, want %s", replyTimeout, came[n], s.upToDate())
		}
	}
}

// upToDate returns the rendered ping reply that a server gives once it has reached the highest zxid seen so far.
func (s *Target) upToDate() string { return "ping ok " + s.zxid(s.lastZxid()) }

const catchUpEvery = time.Millisecond

package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"syscall"
	"testing"
	"testing/synctest"

	"troupe/wire"
	"troupe/wire/probe"
)

func TestCheckOlderData_NeedsProof(t *testing.T) {
	const seen = 100
	type server struct {
		mode    string    // "" if it is down
		applied wire.Zxid // as srvr shows it
		commits wire.Zxid // the zxid of its next write; 0 without a quorum
		accepts bool      // it has caught up by the time of the handshake
		denies  bool      // an ACL forbids reading the root
	}
	down, electing := server{}, server{mode: "electing"}
	standalone := server{mode: "standalone", applied: 3}
	wiped := server{mode: "follower", applied: 3, commits: 5}
	lagging := server{mode: "follower", applied: 90, commits: seen + 1}
	for name, c := range map[string]struct {
		servers []server
		want    bool
	}{
		"a wiped standalone server":       {servers: []server{standalone}, want: true},
		"a wiped ensemble":                {servers: []server{wiped, wiped, wiped}, want: true},
		"one of its servers is down":      {servers: []server{down, wiped, wiped}, want: true},
		"its only address":                {servers: []server{wiped}, want: true},
		"its root is private":             {servers: []server{{mode: "leader", applied: 3, commits: 5, denies: true}}, want: true},
		"the last write is lost":          {servers: []server{{mode: "leader", applied: seen - 1, commits: seen}}, want: true},
		"a standalone server catches up":  {servers: []server{{mode: "standalone", applied: 3, accepts: true}}},
		"a standalone server is current":  {servers: []server{{mode: "standalone", applied: seen}}},
		"the only address lags":           {servers: []server{lagging}},
		"all followers lag":               {servers: []server{lagging, lagging, down}},
		"a grant refuses the write":       {servers: []server{{mode: "follower", applied: 90, commits: seen, denies: true}}},
		"a deposed leader":                {servers: []server{{mode: "leader", applied: 90}}},
		"one is wiped, and two are down":  {servers: []server{standalone, down, down}},
		"one of two is wiped":             {servers: []server{standalone, electing}},
		"one is wiped, and another lags":  {servers: []server{standalone, lagging, down}},
		"two are wiped, but one has data": {servers: []server{wiped, wiped, {mode: "standalone", applied: seen}}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fakes := map[string]*fakeServer{}
				opts := Options{LastZxidSeen: seen, Session: 0x55, Chroot: "/app", Dial: func(_ context.Context, address string) (net.Conn, error) {
					if fakes[address] == nil {
						return nil, syscall.ECONNREFUSED
					}
					return fakes[address].pipe(), nil
				}}
				for i, s := range c.servers {
					opts.Servers = append(opts.Servers, strconv.Itoa(i))
					fake := &fakeServer{t: t, timeout: 30000, srvr: fmt.Sprintf("Outstanding: 0\nZxid: %v\nMode: %s\n", s.applied, s.mode)}
					fake.hello = func(q wire.ConnectRequest, _ *wire.ConnectResponse) bool {
						if q.Session != 0 {
							t.Errorf("the check has presented the session %v", q.Session)
						}
						return s.accepts || q.LastZxidSeen <= s.applied
					}
					fake.answer = func(c *fakeConn, r request) (wire.Reply, bool) {
						if r.op != wire.OpMulti {
							return echo(c, r)
						}
						result := wire.Result{Op: wire.OpCheck}
						if s.denies {
							result = wire.Result{Op: wire.OpError, Err: wire.NoAuth}
						}
						return wire.Reply{Zxid: s.commits, Body: &wire.MultiReply{Results: []wire.Result{result}}}, s.commits != 0
					}
					if s == electing {
						fake.srvr = probe.NotServingText
					}
					if s != down {
						fakes[strconv.Itoa(i)] = fake
					}
				}
				if err := CheckOlderData(t.Context(), opts); errors.Is(err, ErrOlderData) != c.want {
					t.Errorf("got %v, want older data = %v", err, c.want)
				}
			})
		})
	}
}

//go:build integration

package compare

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"troupe/bench/loadgen"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
	"troupe/wire/client"
)

// countingConn counts a client's requests by recording the xid of the last one, closeSession, which has no body.
type countingConn struct {
	net.Conn
	requests *atomic.Int32
}

func (c countingConn) Write(b []byte) (int, error) {
	if end := b[len(b)-8:]; wire.OpCode(binary.BigEndian.Uint32(end[4:])) == wire.OpCloseSession {
		c.requests.Store(int32(binary.BigEndian.Uint32(end)))
	}
	return c.Conn.Write(b)
}

// Reading with ClickHouse Keeper's list-with-data request gives the same tree as reading each znode separately, with
// half the requests. That also holds where the list request fails. Neither way shows Keeper's virtual znodes.
func TestRead_ListWithDataGivesSameTreeAsSingleReads(t *testing.T) {
	addr := inmemory.Start(t).Addr()
	all := []wire.Request{loadgen.CreateRequest("/keeper", nil), loadgen.CreateRequest("/keeper/mine", []byte{}), loadgen.CreateRequest("/long", nil)}
	for i := range 1000 {
		if i < 10 {
			all = append(all, loadgen.CreateRequest(fmt.Sprint("/", i), nil), loadgen.CreateRequest(fmt.Sprint("/long/", i), make([]byte, 5000+i)))
		}
		all = append(all, loadgen.CreateRequest(fmt.Sprintf("/%d/%d", i%10, i), fmt.Append(nil, i)))
	}
	if err := loadgen.Execute(t.Context(), []string{addr}, loadgen.SourceOf(all)); err != nil {
		t.Fatal(err)
	}
	conn, err := client.Dial(t.Context(), client.Options{Servers: []string{addr}, SessionTimeout: loadgen.SessionTimeout})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Abandon()
	var requests atomic.Int32
	listing, err := dial(t.Context(), client.Options{Servers: []string{addr}, MaxFrame: 20_000, SessionTimeout: loadgen.SessionTimeout,
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
			return countingConn{c, &requests}, err
		}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	got, err := diff(t.Context(), [2]string{}, [2]source{&liveTree{conn: conn}, listing}, Options{Path: "/", Limit: 5})
	listing.close(t.Context())
	znodes := len(all) + 2 // the root, and /zookeeper/quota
	if err != nil || !got.Equal || got.Znodes[0] != znodes {
		t.Errorf("got %+v, error %v; want %d equal znodes", got, err, znodes)
	}
	if n := int(requests.Load()); n < znodes || n > znodes+40 {
		t.Errorf("%d requests for %d znodes, want one per znode and at most 40 more", n, znodes)
	}

	if _, err := conn.Create(t.Context(), "/3/secret", nil, []wire.ACL{{Perms: wire.PermAdmin, ID: wire.OpenACL[0].ID}}, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	o := Options{Path: "/", IdentityFor: func(string) (*remote.Identity, error) { return new(remote.Identity), nil }}
	if _, err := Trees(t.Context(), [2]string{addr, addr}, o); err == nil || !strings.Contains(err.Error(), "/3/secret: NoAuth; authenticate") {
		t.Errorf("with an unreadable znode: %v, want NoAuth with the advice to authenticate", err)
	}
	o.Path = "/4"
	if got, err := Trees(t.Context(), [2]string{addr, addr}, o); err != nil || !got.Equal || got.Znodes[1] != 101 {
		t.Errorf("the subtree beside it: %+v, error %v; want 101 equal znodes", got, err)
	}
}

func TestWalk_ReportsAWriteThatItMeets(t *testing.T) {
	addr := inmemory.Start(t).Addr()
	var all []wire.Request
	for i := range 5 * batchSize { // more than the walk reads ahead
		all = append(all, loadgen.CreateRequest(fmt.Sprintf("/%04d", i), nil))
	}
	if err := loadgen.Execute(t.Context(), []string{addr}, loadgen.SourceOf(all)); err != nil {
		t.Fatal(err)
	}
	conn, err := client.Dial(t.Context(), client.Options{Servers: []string{addr}, SessionTimeout: loadgen.SessionTimeout})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Abandon()
	for written, want := range map[string]bool{"/0000": false, "/2499": true} {
		changed, err := (&liveTree{conn: conn}).walk(t.Context(), "/", func(n node) {
			if n.path == "/0000" {
				if _, err := conn.Set(t.Context(), written, nil, client.AnyVersion); err != nil {
					t.Error(err)
				}
			}
		})
		if changed != want || err != nil {
			t.Errorf("after a write to %s: changed = %v, error %v; want %v", written, changed, err, want)
		}
	}
}

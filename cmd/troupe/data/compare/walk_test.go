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
	"troupe/bench/servers/servertest/inmemory"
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
	plain := &Tree{Nodes: make(map[string]Node)}
	if err := plain.readAll(t.Context(), conn, 0); err != nil {
		t.Fatal(err)
	}
	var requests atomic.Int32
	o := Options{Client: client.Options{MaxFrame: 20_000, SessionTimeout: loadgen.SessionTimeout,
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
			return countingConn{c, &requests}, err
		}}}
	got, err := ReadTree(t.Context(), addr, o)
	if err != nil {
		t.Fatal(err)
	}
	znodes := len(all) + 2 // the root, and /zookeeper/quota
	if found := DiffTrees(plain, got, 5); len(found) > 0 || len(plain.Nodes) != znodes {
		t.Errorf("%d znodes, want %d; differences: %v", len(plain.Nodes), znodes, found)
	}
	if n := int(requests.Load()); n < znodes || n > znodes+40 {
		t.Errorf("%d requests for %d znodes, want one per znode and at most 40 more", n, znodes)
	}
	if _, err := conn.Create(t.Context(), "/3/secret", nil, []wire.ACL{{Perms: wire.PermAdmin, ID: wire.OpenACL[0].ID}}, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadTree(t.Context(), addr, o); err == nil || !strings.Contains(err.Error(), "/3/secret: NoAuth; authenticate") {
		t.Errorf("ReadTree with an unreadable znode = %v, want NoAuth with the advice to authenticate", err)
	}
}

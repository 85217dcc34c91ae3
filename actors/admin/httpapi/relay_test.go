package httpapi

import (
	"context"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/logtest"
	"troupe/actors/actortest/require"
	"troupe/actors/internal/admin/httpapi/overload"
	"troupe/actors/security/tlsserver"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// networkTo delivers every relayed request to one member.
type networkTo struct {
	memberNetwork
	member *fakeServer
}

func (n networkTo) RelayAdmin(ctx context.Context, _ wire.ServerID, request peermsg.AdminRequest) (peermsg.AdminResponse, error) {
	return n.member.start().relay.ServeRelayed(ctx, request), nil
}

func TestRelay_MemberActsForTheCallersAddressAndUser(t *testing.T) {
	entry, member := newProtectedServer(t), newProtectedServer(t)
	var log logtest.Buffer
	member.options.Log = zerolog.New(&log)
	member.controlLog()
	member.closeRoot()
	relay := entry.start().relay
	relay.network = networkTo{member: member}
	for range maxRelays {
		relay.anonymousSlots <- struct{}{}
	}
	for header, want := range map[string]int{"sasl ann:a": 200, "sasl bob:b": 403, "ip": 503} {
		if w := entry.send("POST /members/2/commands/set_log_level?level=info", authorization(header)); w.Code != want {
			t.Errorf("%s gets %d %s, want %d", header, w.Code, w.Body, want)
		}
	}
	if want := `"by":"192.0.2.1","users":["ann"]`; !strings.Contains(log.String(), want) {
		t.Errorf("the member logs %s, want %s", log.String(), want)
	}
}

func TestBackupTunnel_ServesOneConnectionAndFreesItsSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newProtectedServer(t)
		f.cfg.Admin.CommandURL = "/elsewhere"
		f.cfg.Admin.HTTPS = &tlsserver.HTTPS{} // the admin port also takes plain HTTP
		relay := f.start().relay
		if why := relay.BackupRefusal(false); why != "" {
			t.Errorf("a backup is refused: %s", why)
		}
		open := func() net.Conn {
			near, far := net.Pipe()
			go func() {
				defer far.Close()
				relay.ServeBackup(far)
			}()
			synctest.Wait()
			return near
		}
		const request = "GET /commands/snapshot HTTP/1.0\r\nAuthorization: sasl bob:b\r\n\r\n"
		for range maxRelays {
			open()
		}
		if _, err := io.WriteString(open(), request); err == nil {
			t.Error("a tunnel over the limit is served")
		}
		time.Sleep(overload.IOTimeout + time.Second) // the silent tunnels time out
		tunnel := open()
		_, err := io.WriteString(tunnel, request)
		require.NoError(t, err)
		if reply, err := io.ReadAll(tunnel); !strings.HasPrefix(string(reply), "HTTP/1.0 403") {
			t.Errorf("a user who may not read all data gets %q, %v; want 403", reply, err)
		}
	})
}

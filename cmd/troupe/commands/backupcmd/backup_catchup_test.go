package backupcmd

import (
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"troupe/actors/config"
	"troupe/bench/servers"
	"troupe/cmd/troupe/cmdutil/remote"
	"troupe/cmd/troupe/commands/cmdtest"
	"troupe/cmd/troupe/data/backup"
)

// A server with a slow disk takes longer to create the session than a client's usual connect timeout.
func TestCatchUp_ToleratesSlowSessionCreation(t *testing.T) {
	t.Parallel()
	s := cmdtest.StartServer(t, servers.ServerSpec{Binary: cmdtest.Binary(t)})
	slow, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer slow.Close()
	go func() {
		near, err := slow.Accept()
		if err != nil {
			return
		}
		defer near.Close()
		time.Sleep(2 * time.Second) // half the session timeout
		far, err := net.Dial("tcp", s.Addr)
		if err != nil {
			return
		}
		defer far.Close()
		go io.Copy(near, far)
		_, _ = io.Copy(far, near) // SyncWithLeader reports a broken connection
	}()
	cfg, _, err := config.Parse(strings.NewReader(fmt.Sprintf(
		"dataDir=%s\ninitLimit=10\nsyncLimit=5\nclientPortAddress=127.0.0.1\nclientPort=%d\nserver.1=127.0.0.1:1:2\nserver.2=127.0.0.1:3:4\n",
		t.TempDir(), slow.Addr().(*net.TCPAddr).Port)), "zoo.cfg")
	if err != nil {
		t.Fatal(err)
	}
	_, conn, err := backup.SyncWithLeader(t.Context(), &cfg, true, "", new(remote.Identity))
	if err != nil {
		t.Fatal(err)
	}
	conn.Abandon()
}

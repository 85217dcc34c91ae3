//go:build integration

package quorum

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// TestMultiAddress_FailsOverToSecondAddress: all links use the first addresses, and fail over to the second ones when
// the first stop responding. A client can reconfigure such an ensemble.
func TestMultiAddress_FailsOverToSecondAddress(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, withDefaultPeerTimeout(mesh.Spec{
		Config:        []string{"multiAddress.enabled=true", "reconfigEnabled=true", "skipACL=yes", "admin.enableServer=false"},
		Partitionable: true, SecondAddressHost: "127.0.0.2"}))
	l := e.load(2, 10)
	l.awaitWrites(20)
	for i := range e.Servers {
		e.Isolate(i)
	}
	l.awaitWrites(50)
	victim := e.leader()
	e.kill(victim)
	l.awaitWrites(50)
	e.up(victim)

	servers, _, _ := strings.Cut(e.membership(e.leader()), "\nversion=")
	line := regexp.MustCompile(fmt.Sprintf(`(server\.%d)=[^|]*(\|.*):participant`, victim+1))
	want := line.ReplaceAllString(servers, "$1="+unused(t)+"$2:observer") // an unused address becomes the new first address
	var list []byte
	e.use(e.leader(), func(conn *client.Conn) (err error) {
		list, _, err = conn.Reconfig(wait.WithTimeout(e.T, waitTimeout), &wire.Reconfig{NewMembers: want, ConfigID: -1})
		return err
	})
	if want == servers || !strings.HasPrefix(string(list), want+"\nversion=") {
		t.Errorf("the list is\n%s\nnot\n%s", list, want)
	}
	e.kill(victim)
	l.awaitWrites(20)
	e.up(victim)
	wait.Within(e.T, waitTimeout, "the server is an observer", func() bool { return e.mode(victim) == "observer" })
	l.end()
	l.checkAckedWrites(e.wantEqualTrees())
}

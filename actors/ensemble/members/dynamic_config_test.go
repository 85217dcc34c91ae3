package members

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/actortest/require"
	"troupe/cluster/membership"
)

// heldServer returns a server whose dynamicConfigFile has the addresses 127.0.0.N, and whose log has 127.0.1.N.
func heldServer(t *testing.T) *membersActor {
	a := &membersActor{Ensemble: loadServer(t, threeVoters), ctx: t.Context()}
	cfg := a.o.Config
	cfg.File = filepath.Join(t.TempDir(), "zoo.cfg")
	cfg.VersionedList = cfg.File + ".dynamic"
	cfg.DynamicFile = cfg.VersionedList
	settings := "tickTime=2000\ninitLimit=10\nsyncLimit=5\nclientPort=2181\ndataDir=" + filepath.ToSlash(cfg.DataDir) +
		"\ndynamicConfigFile=" + filepath.ToSlash(cfg.DynamicFile)
	require.NoError(t, os.WriteFile(cfg.File, []byte(settings), 0o600))
	require.NoError(t, os.WriteFile(cfg.DynamicFile, []byte(threeVoters), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(cfg.DataDir, "myid"), []byte("1"), 0o600))
	logged := parseMembership(t, strings.ReplaceAll(threeVoters, "127.0.0.", "127.0.1."))
	a.ApplyMembership(logged, 9)
	a.hold.current.Store(membership.Start{Facts: a.active.Load().Facts, Last: logged}.Hold())
	return a
}

func dynamicFileNames(t *testing.T, a *membersActor, host string) bool {
	a.diskUsers.Wait()
	text, err := os.ReadFile(a.o.Config.DynamicFile)
	require.NoError(t, err)
	return strings.Contains(string(text), host)
}

func TestDynamicConfig_IsRewrittenOnlyWhenTheHoldEnds(t *testing.T) {
	a := heldServer(t)
	a.storeDynamicConfig()
	if dynamicFileNames(t, a, "127.0.1.2") {
		t.Fatal("the file of a possible copy names the stored members, so the next start dials them")
	}
	a.cancel = func() {}
	a.members = a.root.Spawn(actor.PropsFromFunc(a.Receive))
	a.watchHold(a.hold.current.Swap(nil)) // as after a member's call
	require.NoError(t, a.root.PoisonFuture(a.members).Wait())
	if !dynamicFileNames(t, a, "127.0.1.2") {
		t.Error("the file is still outdated, although the hold has ended")
	}
}

func TestDynamicConfig_IsRewrittenOnceTheHeldPeersAreRemoved(t *testing.T) {
	a := heldServer(t)
	a.ApplyMembership(parseMembership(t, "server.1=127.0.1.1:1:2\nserver.4=127.0.0.4:1:2\n"), 10)
	a.storeDynamicConfig()
	if !dynamicFileNames(t, a, "127.0.0.4") {
		t.Error("the file lacks the new member")
	}
}

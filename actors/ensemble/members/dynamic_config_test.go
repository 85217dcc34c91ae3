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

func TestDynamicConfig_IsNotRewrittenWhileDialsAreHeld(t *testing.T) {
	a := &membersActor{Ensemble: loadServer(t, threeVoters)}
	cfg := a.o.Config
	cfg.File = filepath.Join(t.TempDir(), "zoo.cfg")
	cfg.VersionedList = cfg.File + ".dynamic"
	cfg.DynamicFile = cfg.VersionedList
	settings := "tickTime=2000\ninitLimit=10\nsyncLimit=5\nclientPort=2181\ndataDir=" + filepath.ToSlash(cfg.DataDir) +
		"\ndynamicConfigFile=" + filepath.ToSlash(cfg.DynamicFile)
	require.NoError(t, os.WriteFile(cfg.File, []byte(settings), 0o600))
	require.NoError(t, os.WriteFile(cfg.DynamicFile, []byte(threeVoters), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(cfg.DataDir, "myid"), []byte("1"), 0o600))
	a.ApplyMembership(parseMembership(t, strings.ReplaceAll(threeVoters, "127.0.0.", "127.0.1.")), 9)
	hasStoredMembers := func() bool {
		a.diskUsers.Wait()
		text, err := os.ReadFile(cfg.DynamicFile)
		require.NoError(t, err)
		return strings.Contains(string(text), "127.0.1.2")
	}

	a.hold.current.Store(new(membership.Hold))
	a.storeDynamicConfig()
	if hasStoredMembers() {
		t.Fatal("the file of a possible copy names the stored members, so the next start dials them")
	}
	a.hold.current.Store(nil)
	a.onRoleServing(parentless{})
	if !hasStoredMembers() {
		t.Error("the file is still outdated, although the server serves as a member")
	}
}

// parentless is the context of an actor without a parent.
type parentless struct{ actor.Context }

func (parentless) Parent() *actor.PID { return nil }

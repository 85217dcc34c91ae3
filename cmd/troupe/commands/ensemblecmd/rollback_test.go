package ensemblecmd

import (
	"fmt"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/clients"
	"troupe/bench/servers"
	"troupe/bench/servers/servertest"
	"troupe/cmd/troupe/commands/cmdtest"
	"troupe/wire/schema"
)

const (
	// latestRelease has the current cluster version, so an upgrade from it can always be rolled back.
	latestRelease = "37ed9516"
)

// releasesOfThisClusterVersion lists the commits of all releases that have the current cluster version.
var releasesOfThisClusterVersion = []string{"9f810997", "e138eef3", "96a78913", "747df6db", "cbc602c3", "e2cc94fe", "71cd47cb", "97078df3", "b3857ac8", latestRelease}

const holdVersion = "upgrade.autoFinalize=false"

// rollAll performs a rolling restart with the given binary, as the manual describes. It stops each server only when the
// quorum can do without it.
func (u *upgrade) rollAll(program string) {
	u.Helper()
	for i, s := range u.Servers {
		cmdtest.Expect(u.T, 0, fmt.Sprintf("it is safe to stop server %d", i+1), "ensemble", "health", "--server", u.Addrs(), "--can-stop",
			fmt.Sprint(i+1), "--wait", cmdtest.Timeout.String())
		u.run(i, program, stopped)
		cmdtest.Ready(u.T, s)
	}
}

func (u *upgrade) wantClusterVersion(want int) {
	u.Helper()
	for i := range u.Servers {
		wait.NoError(u.T, func() error {
			if line := fmt.Sprintf("zk_evaluation_version\t%d\n", want); !strings.Contains(u.monitor(i), line) {
				return fmt.Errorf("mntr of server %d lacks %q", i+1, line)
			}
			return nil
		})
	}
}

func TestUpgrade_WithinAClusterVersionCanAlwaysBeRolledBack(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	for _, release := range releasesOfThisClusterVersion {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			upgradeAndRollBack(t, release)
		})
	}
}

// upgradeAndRollBack upgrades an ensemble of a release under load, rolls it back, and upgrades it again.
func upgradeAndRollBack(t *testing.T, release string) {
	u := &upgrade{T: t, old: servertest.ReleasedBinary(t, release), new: cmdtest.Binary(t)}
	u.Ensemble = cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: u.old, Servers: 3, Config: []string{"snapCount=500", "admin.enableServer=false"}})
	u.load = cmdtest.StartLoad(t, clients.Options{Servers: strings.Split(u.Addrs(), ","), Writers: 2})
	u.awaitProgress()
	u.wantClusterVersion(schema.MaxClusterVersion)
	for _, program := range []string{u.new, u.old, u.new} {
		u.rollAll(program)
		u.awaitProgress()
	}
	cmdtest.Expect(t, 0, "healthy", "ensemble", "health", cmdtest.ConfigOf(u.Servers[0]), "--wait", cmdtest.Timeout.String())
	cmdtest.StopLoad(t, u.load)
	u.equal()
	for _, s := range u.Servers {
		cmdtest.HasWrites(t, s.Addr, u.load.RequestLogs())
	}
}

func TestUpgrade_StandaloneCanBeRolledBackUntilFinalized(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	old := servertest.ReleasedBinary(t, cmdtest.PreviousRelease)
	s := cmdtest.StartServer(t, servers.ServerSpec{Binary: old, Config: []string{holdVersion, "snapCount=2", "admin.enableServer=false"}})
	for i, program := range []string{cmdtest.Binary(t), old, cmdtest.Binary(t)} {
		cmdtest.Expect(t, 0, "Created", "cli", "--server", s.Addr, "create", fmt.Sprint("/n", i))
		s.SetBinary(program)
		cmdtest.Restart(t, s)
	}
	cmdtest.Expect(t, 0, "[n0, n1, n2, zookeeper]", "cli", "--server", s.Addr, "ls", "/")
	for range 2 { // finalizing a second time must succeed, too
		cmdtest.Expect(t, 0, fmt.Sprint("cluster version ", schema.MaxClusterVersion), "ensemble", "finalize", cmdtest.ConfigOf(s))
	}
	s.SetBinary(old)
	if err := s.Restart(wait.WithTimeout(t, cmdtest.Timeout)); err == nil || !strings.Contains(err.Error(), "newer") {
		t.Errorf("start of the previous release after finalize = %v, want a refusal of newer data", err)
	}
}

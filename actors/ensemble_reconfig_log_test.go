//go:build integration

package actors

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/logtest"
	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/bench/tests/servertest"
	"troupe/cluster/membership"
	"troupe/persistence"
	"troupe/wire"
	"troupe/wire/schema"
)

// TestEnsemble_RestartsWithAnUncommittedReconfig stops all servers when a reconfiguration is in their WALs but not
// known to be committed. The added server is in no zoo.cfg, and is unreachable.
func TestEnsemble_RestartsWithAnUncommittedReconfig(t *testing.T) {
	t.Parallel()
	e := withSpareServer(t)
	list := e.configs[3].Servers
	for i := range e.servers {
		e.stop(i)
	}
	lists := schema.MembershipChange{OldMembership: membership.FormatServers(list[:3]), NewMembership: membership.FormatServers(list)}
	for _, cfg := range e.configs[:3] {
		state, log, _, err := persistence.Open(cfg.DataDir, cfg.DataLogDir, persistence.Options{})
		if err != nil {
			t.Fatal(err)
		}
		r := schema.Record{Zxid: wire.MakeZxid(9, 1), ClusterVersion: schema.MaxClusterVersion, Op: wire.OpChangeServers, Time: 1, Body: lists.Encode()}
		if err := log.Append([]schema.Entry{{Zxid: r.Zxid, Data: schema.NewPacker().PackRecord(nil, &r)}}, log.CommittedZxid()); err != nil {
			t.Fatal(err)
		}
		if err := log.Close(); err != nil {
			t.Fatal(err)
		}
		if err := state.Close(); err != nil {
			t.Fatal(err)
		}
	}
	e.start(0, 1, 2)
	e.leader()
	if data, _, err := e.dial(0).Get(wait.Context(t), "/zookeeper/config", false); err != nil || string(data) != lists.NewMembership+"version=900000001" {
		t.Errorf("/zookeeper/config = %q, %v; want the new membership with version 900000001", data, err)
	}
}

// TestEnsemble_WritingConfigZnodeDoesNotReconfigure checks that only a reconfiguration changes the voters, even if the
// ACL of /zookeeper/config allows writes.
func TestEnsemble_WritingConfigZnodeDoesNotReconfigure(t *testing.T) {
	t.Parallel()
	e, ctx := withSpareServer(t), wait.Context(t)
	write := func() error {
		_, err := e.dial(e.leader()).Set(ctx, "/zookeeper/config", []byte("mine"), -1)
		return err
	}
	if err := write(); err != nil {
		t.Fatal(err)
	}
	// this extra write persists the commit of the previous one in the WALs
	if _, err := e.dial(0).Create(ctx, "/a", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	for i := range e.servers {
		e.stop(i)
	}
	e.startAll()
	e.leader()
	e.reconfig(ctx, &wire.Reconfig{Joining: e.joining(3), ConfigID: -1})
	if err := write(); !errors.Is(err, wire.BadArguments) {
		t.Errorf("writing /zookeeper/config after a reconfig: %v, want BadArguments", err)
	}
}

// withWipedSeed returns a stopped ensemble that has grown from one server to three. Server 1 has lost its disk, and its
// zoo.cfg lists only itself.
func withWipedSeed(t *testing.T, znodes ...string) *ensemble {
	servertest.ExpectAlarms(t, "split_brain", "unused_data_quarantined")
	e, ctx := newEnsemble(t, 3, reconfigurable, func(c *config.Config) { c.SkipACL, c.NeverAlone = true, true }), wait.Context(t)
	all := slices.Clone(e.configs[2].Servers)
	for i := range all {
		e.configs[i].Servers = slices.Clone(all[:i+1]) // cloned, because the server keeps reading the slice
		e.start(i)
		e.leader()
		if i > 0 {
			all[i].ClientPort = 1
			e.reconfig(ctx, &wire.Reconfig{Joining: strings.TrimSpace(membership.FormatServers(all[i : i+1])), ConfigID: -1})
		}
	}
	for _, path := range znodes {
		if _, err := e.dial(e.leader()).Create(ctx, path, nil, wire.OpenACL, wire.ModePersistent); err != nil {
			t.Fatal(err)
		}
	}
	e.awaitEqualTrees()
	for i := range all {
		e.stop(i)
	}
	e.configs[0].DataDir = t.TempDir()
	e.configs[0].DataLogDir = e.configs[0].DataDir
	return e
}

// TestEnsemble_WipedSeedServerRejoinsInsteadOfRunningStandalone checks that server 1, restarted with an empty disk,
// joins the existing ensemble instead of running standalone, even if a client has connected to it.
func TestEnsemble_WipedSeedServerRejoinsInsteadOfRunningStandalone(t *testing.T) {
	t.Parallel()
	e, ctx := withWipedSeed(t), wait.Context(t)
	e.start(0)
	e.leader()
	if _, err := e.dial(0).Exists(ctx, "/", false); err != nil {
		t.Fatal(err)
	}
	e.start(1, 2)
	wait.Until(t, "the two servers with data have a leader", func() bool { return e.mode(1) != "" && e.mode(2) != "" })
	if data, _, err := e.dial(1).Get(ctx, "/zookeeper/config", false); err != nil || strings.Count(string(data), "participant") != 3 {
		t.Errorf("/zookeeper/config = %q, %v; want three participants", data, err)
	}
	wait.Until(t, "the wiped server no longer serves an empty tree", func() bool { return e.mode(0) == "" })
}

// TestEnsemble_WipedServerThatTookWritesAloneIsReported checks that all servers report the split brain, and go on serving.
// Server 1 cannot tell its former ensemble from one that lists its address by mistake.
func TestEnsemble_WipedServerThatTookWritesAloneIsReported(t *testing.T) {
	t.Parallel()
	e, ctx := withWipedSeed(t, "/old"), wait.Context(t) // without a write, the ensemble would yield as unused
	var log [3]logtest.Buffer
	for i := range log {
		e.logs = append(e.logs, &log[i])
	}
	e.start(0)
	e.leader()
	c := e.dial(0)
	if _, err := c.Create(ctx, "/new", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	e.start(1, 2)
	wait.Until(t, "the other servers serve clients", func() bool { return e.mode(1) != "" && e.mode(2) != "" })
	for i := range log {
		wait.Until(t, "the log reports the split brain", func() bool { return log[i].Contains(`"code":"split_brain"`) })
	}
	if _, err := c.Create(ctx, "/later", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Errorf("create on the first server: %v, want success", err)
	}
	if _, err := e.dial(1).Create(ctx, "/new", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Errorf("create on the established ensemble: %v, want success", err)
	}
}

// TestEnsemble_MemberDataIsRefusedInAStandaloneConfig covers a server whose zoo.cfg lists only itself while its data
// belongs to an ensemble. It would acknowledge writes that the others never see.
func TestEnsemble_MemberDataIsRefusedInAStandaloneConfig(t *testing.T) {
	e := withSpareServer(t)
	e.reconfig(wait.Context(t), &wire.Reconfig{Joining: e.joining(3), ConfigID: -1})
	e.awaitEqualTrees() // wait for the first server, which may not have been part of the quorum
	e.stop(0)
	e.configs[0].Servers = e.configs[3].Servers[:1]
	e.configs[0].Reconfig = false
	e.start(0)
	<-e.servers[0].Done()
	if err := e.servers[0].Err(); err == nil || !strings.Contains(err.Error(), "server.4=") {
		t.Errorf("server error = %v, want one that lists server.4", err)
	}
}

//go:build integration

package differential

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/clienttest"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/probe"
)

// quotaWrite matches a step that writes a quota znode.
var quotaWrite = regexp.MustCompile(`^\w+ (create|setData) /zookeeper/quota/(\S*/)?zookeeper_(limits|stats) `)

// TestRecorded_RepliesMatchNewestApache plays the scripts against a standalone server of the newest release. Troupe is
// compared with the same recordings, so this finds where Troupe differs from that release.
func TestRecorded_RepliesMatchNewestApache(t *testing.T) {
	servertest.SkipUnlessLong(t)
	// Only the subtests run in parallel, so that their many JVMs do not slow down the ensembles of other tests.
	for _, p := range scriptRuns(t) {
		if p.deployment != standalone || p.s.RecordOnlyOn == string(ensemble) {
			continue
		}
		t.Run(p.s.Name, func(t *testing.T) {
			t.Parallel()
			var differences []Difference
			for range 1 + replays { // on a busy machine, a slow JVM's timers fire in the middle of a script
				differences, _ = Compare(p.s, play(t, p, newestApache), false)
				if len(differences) == 0 || rejectsQuotaData(differences[0]) {
					return
				}
			}
			t.Errorf("%d differences, the first (\"troupe\" is the newest ZooKeeper):\n%s", len(differences), differences[0])
		})
	}
}

// rejectsQuotaData recognizes the one known difference: ZooKeeper 3.10 rejects malformed quota znodes. The trees differ
// from then on, so the rest of the script is not comparable.
func rejectsQuotaData(d Difference) bool {
	return quotaWrite.MatchString(d.StepText) && len(d.TroupeReplies) == 1 && strings.Contains(d.TroupeReplies[0], " -8 @")
}

// dialEach starts the newest Apache ZooKeeper and Troupe with the same settings, and calls do with a session on each.
func dialEach[T any](t *testing.T, config []string, do func(c *client.Conn, addr string) T) (apache, troupe T) {
	t.Helper()
	config = append(config, "4lw.commands.whitelist=*", "extendedTypesEnabled=true", "maxSessionTimeout=3600000")
	on := func(kind servers.Kind) T {
		addr := start(t, standalone, kind, config, nil)[homeServer]
		// The long timeout keeps the client from sending pings of its own.
		return do(clienttest.Dial(t, client.Options{Servers: []string{addr}, SessionTimeout: time.Hour}), addr)
	}
	return on(newestApache), on(servers.Troupe)
}

// TestMultiReadLimits_MatchNewestApache probes both limits at their boundaries.
func TestMultiReadLimits_MatchNewestApache(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	data, children, absent := &wire.GetData{Path: "/n"}, &wire.GetChildren{Path: "/n"}, &wire.GetData{Path: "/absent"}
	requests := [][]wire.Request{
		{absent, absent, absent, absent}, {absent, absent, absent, absent, absent},
		{data, data, children}, {data, children, children}, {data, data, data, data},
	}
	apache, troupe := dialEach(t, []string{"multiRead.maxOps=4", "multiRead.maxResponseBytes=14"}, func(c *client.Conn, _ string) (got []bool) {
		ctx := wait.Context(t)
		for _, path := range []string{"/n", "/n/éé"} {
			_, err := c.Create(ctx, path, []byte("1234"), wire.OpenACL, wire.ModePersistent)
			require.NoError(t, err)
		}
		for _, ops := range requests {
			_, err := c.MultiRead(ctx, ops...)
			if !errors.Is(err, wire.BadArguments) {
				require.NoError(t, err)
			}
			got = append(got, err == nil)
		}
		return got
	})
	if want := []bool{true, false, true, false, false}; !slices.Equal(apache, want) || !slices.Equal(troupe, want) {
		t.Errorf("accepted by Apache: %v, by Troupe: %v, want %v", apache, troupe, want)
	}
}

// TestMultiRead_HasNoDefaultLimitOnOperations: ZooKeeper 3.10 rejects what 3.9 and Troupe accept.
func TestMultiRead_HasNoDefaultLimitOnOperations(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	apache, troupe := dialEach(t, nil, func(c *client.Conn, _ string) error {
		_, err := c.MultiRead(wait.Context(t), slices.Repeat([]wire.Request{&wire.GetData{Path: "/"}}, 1001)...)
		return err
	})
	if !errors.Is(apache, wire.BadArguments) || troupe != nil {
		t.Errorf("Apache: %v, Troupe: %v; want BadArguments and success", apache, troupe)
	}
}

// TestMntr_MatchesNewestApache: Troupe has all keys, and the same counts of operations and TTL znodes.
func TestMntr_MatchesNewestApache(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	apache, troupe := dialEach(t, nil, func(c *client.Conn, addr string) map[string]string {
		useEveryOperation(wait.Context(t), c)
		require.NoError(t, c.Close(wait.Context(t)))
		text, err := probe.FourLetterWord(wait.Context(t), addr, "mntr")
		require.NoError(t, err)
		return valuesOf(text)
	})
	counters := 0
	for key, want := range apache {
		got, exists := troupe[key]
		isCounter := strings.HasPrefix(key, "zk_op_count_") || strings.HasPrefix(key, "zk_ttl_node_")
		switch {
		case !exists:
			t.Errorf("%s is missing", key)
		case isCounter && got != want:
			t.Errorf("%s = %s, want %s", key, got, want)
		case isCounter:
			counters++
		}
	}
	if counters != 26 || apache["zk_ttl_node_deleted_count"] != "2" {
		t.Errorf("%d counters match and %s TTL znodes were deleted, want 26 and 2", counters, apache["zk_ttl_node_deleted_count"])
	}
}

// useEveryOperation sends operations that succeed, and the same ones again, of which many fail. It ignores the
// results, which other tests compare.
func useEveryOperation(ctx context.Context, c *client.Conn) {
	for round := range 2 {
		_, _ = c.Create(ctx, "/n", nil, wire.OpenACL, wire.ModePersistent)
		_, _, _ = c.Create2(ctx, "/container", nil, wire.OpenACL, wire.ModeContainer)
		for i := range 3 {
			_, _, _ = c.CreateTTL(ctx, fmt.Sprint("/ttl", i), nil, wire.OpenACL, wire.ModeTTL, time.Hour)
		}
		_, _ = c.Set(ctx, "/n", nil, 0)
		_, _ = c.Set(ctx, "/n", make([]byte, 100<<10), 1) // large enough for a dry run
		_, _ = c.SetACL(ctx, "/n", wire.OpenACL, 0)
		_, _ = c.Multi(ctx, &wire.SetData{Path: "/ttl1"}, &wire.Delete{Path: "/ttl1", Version: int32(1 + round)})
		_ = c.Delete(ctx, "/ttl0", int32(round))
		for _, path := range []string{"/n", "/absent"} {
			_, _, _ = c.Get(ctx, path, true)
			_, _ = c.Exists(ctx, path, false)
			_, _, _ = c.Children(ctx, path, false)
			_, _, _ = c.GetACL(ctx, path)
			_, _ = c.AllChildrenNumber(ctx, path)
			_, _ = c.MultiRead(ctx, &wire.GetData{Path: path})
			_ = c.CheckWatches(ctx, path, wire.WatcherAny)
			_ = c.RemoveWatches(ctx, path, wire.WatcherAny)
		}
		_ = c.AddWatch(ctx, "/other", wire.WatchPersistent)
		_ = c.Sync(ctx, "/")
		_, _ = c.WhoAmI(ctx)
		_, _ = c.Ephemerals(ctx, "/")
		_ = c.AddAuth(ctx, "digest", []byte("a:b"))
		_, _, _ = c.Reconfig(ctx, &wire.Reconfig{})
		_, _ = c.Multi(ctx, &wire.Delete{Path: "/absent"})
		_ = c.Delete(ctx, "/ttl2", 7)
	}
}

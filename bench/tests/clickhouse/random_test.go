//go:build integration

package clickhouse

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// chooser generates random requests on a small set of paths.
type chooser struct {
	*rand.Rand
	m     *model
	admin wire.ACL
}

func (c chooser) path() string {
	p := top
	for range 1 + c.IntN(3) {
		p += "/" + string(rune('a'+c.IntN(2)))
	}
	return p
}

func (c chooser) version() int32 { return int32(c.IntN(3) - 1) }

// write returns a random write request. If standalone is false, the request is part of a multi, and the tree may have
// changed by the time it is applied.
func (c chooser) write(standalone bool) wire.Request {
	p, data := c.path(), []byte(strings.Repeat("x", c.IntN(4)))
	switch c.IntN(12) {
	case 0:
		return &wire.SetData{Path: p, Data: data, Version: c.version()}
	case 1:
		return &wire.CheckNotExists{Path: p, Version: c.version()}
	case 2:
		return &wire.CheckStat{Path: p, Version: c.version(),
			Stat: wire.Stat{Czxid: wire.Zxid(any64), Mzxid: wire.Zxid(any64), Pzxid: wire.Zxid(any64), Ctime: -1, Mtime: -1,
				Version: -1, Cversion: -1, Aversion: -1, EphemeralOwner: wire.SessionID(any64), DataLength: -1, NumChildren: c.version()}}
	case 3, 4:
		return &wire.TryRemove{Path: p, Version: c.version()}
	case 5:
		q := &wire.RemoveRecursive{Path: p, Limit: 100}
		// only if the ACLs allow the delete: with two possible errors, it is unspecified which is reported
		if standalone && !c.m.forbids(append(c.m.below(p, true), p)) {
			q.Limit = uint32(c.IntN(6))
		}
		return q
	}
	q := &wire.Create{Kind: []wire.OpCode{wire.OpCreate, wire.OpCreateIfNotExists, wire.OpCreateIfNotExists}[c.IntN(3)], Path: p, Data: data,
		ACL: []wire.ACL{{Perms: wire.PermAll, ID: wire.OpenACL[0].ID}, c.admin}}
	if c.IntN(5) == 0 {
		q.Mode = wire.ModeEphemeral
	}
	if c.IntN(4) == 0 {
		q.ACL[0].Perms &^= 1 << c.IntN(4)
	}
	return q
}

// any64 is the wildcard value in the Stat of a checkStat request.
var any64 = int64(-1)

func (c chooser) read() wire.Request {
	p := c.path()
	if c.IntN(4) == 0 {
		p = top
	}
	switch c.IntN(5) {
	case 0:
		return &wire.Exists{Path: p}
	case 1:
		return &wire.GetData{Path: p}
	case 2:
		return &wire.ListChildren{Path: p, Kind: wire.ChildKind(c.IntN(3))}
	}
	return &wire.ListChildren{Path: p, Kind: wire.ChildKind(c.IntN(3)), More: true, Stats: c.IntN(2) == 0, Data: c.IntN(2) == 0}
}

func (c chooser) request() wire.Request {
	switch c.IntN(10) {
	case 0:
		return &wire.ListRecursive{Path: []string{top, c.path()}[c.IntN(2)], Limit: 100}
	case 1:
		return &wire.MultiRead{Ops: []wire.Request{c.read(), c.read(), c.read()}}
	case 2, 3:
		return c.read()
	case 4, 5, 6:
		q := &wire.Multi{}
		for range 1 + c.IntN(4) {
			q.Ops = append(q.Ops, c.write(false))
		}
		return q
	}
	return c.write(true)
}

// TestRandomKeeperRequests_MatchTheModel: random Keeper requests, alone and in multis, get the same replies as from the
// model, under ACLs and a quota. Watch events and the audit log report exactly the model's changes.
func TestRandomKeeperRequests_MatchTheModel(t *testing.T) {
	t.Parallel()
	logs := t.TempDir()
	s := startStandalone(t, "forceSync=no", "enforceQuota=true", "audit.enable=true", "audit.complete=true", "log.dir="+logs)
	events := make(chan string, 1000)
	admin := connect(t, s.Addr, func(e wire.WatchEvent) { events <- fmt.Sprint(e.Type, " ", e.Path) })
	prepare(t, admin)
	m := &model{nodes: map[string]node{top: {may: wire.PermAll}}}
	choose := chooser{rand.New(rand.NewPCG(1, 2)), m, wire.ACL{Perms: wire.PermAll, ID: wire.ID{Scheme: "digest", ID: "super:xQJmxLMiHGwaqBvst5y6rkB6HQs="}}}
	c := connect(t, s.Addr, nil)
	_, _, err := c.Get(wait.Context(t), flagsPath, false) // ClickHouse reads the feature flags first
	require.NoError(t, err)
	requests, codes := 1000, map[string]int{}
	if servertest.LongTestsEnabled() {
		requests = 5000
	}
	for i := range requests {
		req, by := choose.request(), c
		if i%50 == 49 { // clean up periodically, or the tree fills up with znodes that the client may not delete
			req, by = &wire.RemoveRecursive{Path: top + "/" + string(rune('a'+i/50%2)), Limit: 100}, admin
			for p, n := range m.nodes {
				if strings.HasPrefix(p, wire.PathOf(req)) {
					n.may = wire.PermAll
					m.nodes[p] = n
				}
			}
		}
		got, want := answerOf(t, by, req), formatReply(m.request(req))
		if got != want {
			t.Fatalf("request %d, %s:\n got %s\nwant %s", i, shown(req), got, want)
		}
		codes[got]++
		checkUsageAndEvents(t, admin, m, events)
	}
	for _, code := range []wire.ErrorCode{wire.NoAuth, wire.NoNode, wire.NotEmpty, wire.BadVersion, wire.NodeExists, wire.BadArguments,
		wire.NoChildrenForEphemerals} {
		if codes[code.Error()] == 0 {
			t.Errorf("no request failed with %v, want every error code covered", code)
		}
	}
	require.NoError(t, s.Stop(wait.Context(t)))
	audited(t, filepath.Join(logs, "zookeeper_audit.log"), m.audit)
}

// prepare creates the top znode with its quota, and sets a recursive watch on it.
func prepare(t *testing.T, admin *client.Conn) {
	ctx := wait.Context(t)
	_, _, err := admin.Get(ctx, flagsPath, false)
	require.NoError(t, errors.Join(err, admin.AddAuth(ctx, "digest", []byte("super:admin"))))
	const limits = "/zookeeper/quota" + top
	for _, z := range [][2]string{{top, ""}, {limits, ""},
		{limits + "/zookeeper_limits", fmt.Sprintf("count=-1,bytes=-1=;countHardLimit=%d", quota)}, {limits + "/zookeeper_stats", ""}} {
		_, err := admin.Create(ctx, z[0], []byte(z[1]), wire.OpenACL, wire.ModePersistent)
		require.NoError(t, err)
	}
	require.NoError(t, admin.AddWatch(ctx, top, wire.WatchPersistentRecursive))
}

func answerOf(t *testing.T, c *client.Conn, req wire.Request) string {
	r, err := c.Do(t.Context(), req)
	if err == nil {
		var body wire.Body
		body, err = r.Body()
		if err == nil {
			return formatReply(wire.OK, body)
		}
	}
	var code wire.ErrorCode
	if !errors.As(err, &code) {
		t.Fatal(err)
	}
	return formatReply(code, nil)
}

func shown(req wire.Request) string {
	q, is := req.(*wire.Multi)
	if !is {
		return fmt.Sprintf("%v %+v", req.Op(), req)
	}
	text := "multi"
	for _, op := range q.Ops {
		text += "\n  " + shown(op)
	}
	return text
}

// checkUsageAndEvents compares the quota usage and the last request's watch events with the model. The events arrive before the reply
// with the usage.
func checkUsageAndEvents(t *testing.T, admin *client.Conn, m *model, events chan string) {
	usage, _, err := admin.Get(t.Context(), "/zookeeper/quota"+top+"/zookeeper_stats", false)
	require.NoError(t, err)
	size := 0
	for _, n := range m.nodes {
		size += len(n.data)
	}
	if want := fmt.Sprintf("count=%d,bytes=%d", len(m.nodes), size); string(usage) != want {
		t.Fatalf("the quota counts %s, want %s", usage, want)
	}
	var got []string
	for len(events) > 0 {
		got = append(got, <-events)
	}
	slices.Sort(got)
	slices.Sort(m.events)
	if !slices.Equal(got, m.events) {
		t.Fatalf("the watch tells %q, want %q", got, m.events)
	}
	m.events = nil
}

func audited(t *testing.T, file string, want []string) {
	log, err := os.ReadFile(file)
	require.NoError(t, err)
	var got []string
	for _, m := range regexp.MustCompile(`operation=(\w+)\tznode=(`+top+`/\S+).*\tresult=success`).FindAllStringSubmatch(string(log), -1) {
		got = append(got, m[1]+" "+m[2])
	}
	for i := range max(len(got), len(want)) {
		if i >= len(got) || i >= len(want) || got[i] != want[i] {
			t.Fatalf("from line %d on, the audit log has %q, want %q", i, got[i:min(i+3, len(got))], want[i:min(i+3, len(want))])
		}
	}
}

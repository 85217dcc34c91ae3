//go:build integration

package differential

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// changes are the reconfig requests that the test sends, in order, to a three-server ensemble. In them, $N stands for
// server N's address and ports, and %N for its client port.
var changes = []struct{ joining, leaving, members string }{
	{leaving: "3"},
	{leaving: "2"},
	{joining: "server.3=$3:observer;%3"},
	{joining: "server.3=$3:participant;%3"},
	{joining: "server.3=$3;%3"},
	{joining: "server.3=$3"},
	{joining: "server.3=$3:observer;%3", leaving: "2"},
	{members: "server.1=$1;%1,server.2=$2;%2"},
	{members: "server.1=$1;%1\nserver.2=$2;%2\nserver.3=$3;%3\nversion=7"},
	{members: "server.1=$1;%1,server.2=$2;%2,server.3=$3;%3,group.1=1:2"},
	{members: "server.1=$1;%1,server.2=$2;%2,server.3=$3;%3,group.1=1:2:3,group.2=3"},
	{members: "server.1=$1;%1,server.2=$2;%2,server.3=$3;%3,weight.1=1"},
	{members: "server.1=$1;%1,server.2=$2;%2,server.3=$3;%3,group.1=1:2:3,weight.1=0,weight.2=0,weight.3=0"},
	{members: "server.1=$1;%1,server.2=$2;%2,server.3=$3;%3,group.2=3:1,group.1=2,weight.3=0"},
	{leaving: "3"},
	{joining: "server.3=$3;%3"},
	{members: "server.1=$1;%1,server.2=$2;%2,server.3=$3:observer;%3,group.1=1:2"},
	{members: "server.1=$1;%1,server.2=$2;%2,server.3=$3;%3"},
	{members: "server.1=$1;%1,server.2=$2;%2,dataDir=/x"},
	{members: "server.1=$1;%1,server.2=$2;%2,group.x=1:2"},
	{joining: "server.3 = $3;%3"},
	{joining: "3=$3;%3"},
	{joining: "server.3==$3;%3"},
	{joining: "SERVER.3=$3;%3"},
	{leaving: "server.3"},
	{leaving: " 3 "},
	{members: "server.1=$1;%1,server.2=$2;%2,server.3=$3;%3"},
	{joining: "server.3=$3;%3 server.2=$2;%2"},
	{joining: "version=5"},
	{joining: "server.3=$3;70000"},
	{joining: "server.3=$3;x"},
	{members: "# three\nserver.1=$1;%1\n\n!x\nserver.2=$2;%2"},
	{members: "server.1=$1;%1,server.2=$2;%2,server.3=$3;%3"},
	{members: "server.1 $1;%1, server.2:$2;%2"},
	{members: "server.1=$1;%1,server.2=$2;%2,server.3=$3;%3"},
	{members: "server.1=$1;%1,server.2=$2;%2,server.2=$2:observer;%2,server.3=$3;%3"},
	{members: "server.1=$1;%1,server.2=$2;%2,server.3=$3;%3"},
	{members: "server.1=$1;%1,server.2=$2:observer;%2"},
	{members: "server.1=$1;%1,server.2=$2;%2,version=zz"},
	{joining: "server.4=$3;%3"},
	{members: "server.1=$1;%1,server.2=$2;%2,server.4=$2;%2"},
}

// differing lists the requests that Troupe, unlike Apache ZooKeeper, rejects with BadArguments.
var differing = map[string]string{
	`{"server.4=$3;%3" "" ""}`:                               sharedAddress,
	`{"" "" "server.1=$1;%1,server.2=$2;%2,server.4=$2;%2"}`: sharedAddress,
}

const sharedAddress = "two servers would have the same address, and one of them could never vote"

// TestReconfig_RepliesMatchApache compares the reply to each reconfig, and the resulting membership, with Apache
// ZooKeeper's. With -record the expected replies are taken from Apache.
func TestReconfig_RepliesMatchApache(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	file := filepath.Join("testdata", "reconfig", "answers")
	if *record {
		got := change(t, servers.Apache, nil)
		if err := os.WriteFile(file, []byte(strings.Join(got, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	answers := strings.Split(strings.TrimSpace(string(want)), "\n")
	if len(answers) != len(changes) {
		t.Fatalf("%d replies are recorded from Apache, want %d: record them again with -record", len(answers), len(changes))
	}
	got := change(t, servers.Troupe, answers)
	for i, answer := range answers {
		request, _, _ := strings.Cut(answer, " -> ")
		as := got[i] == answer
		if why := differing[request]; why != "" {
			as = strings.HasPrefix(got[i], request+" -> reconfig: BadArguments") && !strings.HasPrefix(answer, request+" -> reconfig: BadArguments")
		}
		if !as {
			t.Errorf("the replies differ\nApache: %s\nTroupe: %s", answer, got[i])
		}
	}
}

// reconfigurable is a three-server ensemble with dynamic reconfiguration enabled.
type reconfigurable struct {
	ctx          context.Context
	addrs        []string
	names, masks *strings.Replacer
	end          func()
}

func startChangeable(t *testing.T, kind servers.Kind) *reconfigurable {
	t.Helper()
	spec := servers.EnsembleSpec{Kind: kind, Dir: t.TempDir(), Servers: 3, Config: []string{"reconfigEnabled=true", "skipACL=yes"}}
	if kind == servers.Apache {
		spec.ClassPath, spec.Args, spec.JVMHeap = servertest.ClassPath(t), append([]string{"-Dzookeeper.skipACL=yes"}, fewThreads...), "128m"
	} else {
		spec.Binary = servertest.TroupeBinary(t)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*startTimeout)
	t.Cleanup(cancel)
	running, err := servers.StartEnsemble(ctx, spec)
	if err != nil {
		t.Fatal(err)
	}
	killed := sync.OnceValue(running.Kill)
	killAfter(t, killed)
	e := &reconfigurable{ctx: ctx, end: func() { _ = killed() }} // a failed kill is also reported by the test's cleanup
	for _, s := range running.Servers {
		e.addrs = append(e.addrs, s.Addr)
	}
	list, _ := askFor(t, ctx, e.addrs, nil, connectTimeout)
	e.names, e.masks = addresses(list, e.addrs)
	return e
}

// change sends all reconfig requests to an ensemble, and returns one line per reply. If Apache's recorded reply shows
// that the new membership has a quorum, the servers get a long timeout to connect.
func change(t *testing.T, kind servers.Kind, answers []string) (lines []string) {
	e := startChangeable(t, kind)
	for i, c := range changes {
		timeout := connectTimeout
		if answers != nil && !strings.Contains(answers[i], "NewConfigNoQuorum") {
			timeout = startTimeout
		}
		q := &wire.Reconfig{Joining: e.names.Replace(c.joining), Leaving: c.leaving, NewMembers: e.names.Replace(c.members), ConfigID: -1}
		list, err := askFor(t, e.ctx, e.addrs, q, timeout)
		lines = append(lines, fmt.Sprintf("%q -> %v: %q", c, err, e.masks.Replace(versionLine.ReplaceAllString(list, ""))))
	}
	return lines
}

var versionLine = regexp.MustCompile(`version=[0-9a-f]+$`)

// connectTimeout is the usual upper bound on the time that servers need to connect after a reconfiguration.
const connectTimeout = 5 * time.Second

// askFor reconfigures the ensemble, and returns the new membership. Until its timeout, it retries after errors that
// only mean that the servers are not connected yet.
func askFor(t *testing.T, ctx context.Context, addrs []string, q *wire.Reconfig, timeout time.Duration) (list string, refused error) {
	t.Helper()
	for since := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		c, err := client.Dial(ctx, client.Options{Servers: addrs[:1], SessionTimeout: 10 * time.Second})
		if err == nil && q != nil {
			_, _, refused = c.Reconfig(ctx, q)
		}
		var data []byte
		if err == nil {
			err = c.Sync(ctx, "/")
		}
		if err == nil {
			data, _, err = c.Get(ctx, "/zookeeper/config", false)
		}
		if c != nil {
			_ = c.Close(ctx) // the reconfiguration may have removed the leader
		}
		var code wire.ErrorCode
		unsettled := err != nil || refused != nil && !errors.As(refused, &code) || code == wire.ReconfigInProgress || code == wire.ConnectionLoss ||
			code == wire.NewConfigNoQuorum && time.Since(since) < timeout
		if !unsettled {
			return string(data), refused
		}
		if ctx.Err() != nil {
			t.Fatalf("reconfig %+v timed out; last refusal: %v, last error: %v", q, refused, err)
		}
	}
}

// addresses returns two replacers: one substitutes the servers' real ports into a request, the other masks them in a
// membership.
func addresses(list string, addrs []string) (names, masks *strings.Replacer) {
	var in, out []string
	for i, addr := range addrs {
		_, port, _ := strings.Cut(addr, ":")
		id := strconv.Itoa(i + 1)
		_, line, _ := strings.Cut(list, "server."+id+"=")
		line, _, _ = strings.Cut(line, ":participant")
		in = append(in, "$"+id, line, "%"+id, port)
		out = append(out, line, "$"+id, ":"+port, ":%"+id)
	}
	return strings.NewReplacer(in...), strings.NewReplacer(out...)
}

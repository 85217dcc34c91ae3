//go:build integration

package cli

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/bench/loadgen"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/bench/zktest"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
)

// serveTrees starts a server with several trees, each an edge case for recursive requests.
func serveTrees(t *testing.T, features string) string {
	t.Helper()
	addr := inmemory.Start(t, zktest.Config("keeper.features="+features)).Addr()
	var all []wire.Request
	create := func(path string, perms wire.Perm) {
		all = append(all, &wire.Create{Kind: wire.OpCreate, Path: path, ACL: []wire.ACL{{Perms: perms, ID: wire.OpenACL[0].ID}}})
	}
	for root, parents := range map[string]int{"/wide": 12, "/secret": 3, "/fixed": 3, "/leaf": 12} {
		create(root, wire.PermAll)
		for p := range parents {
			create(fmt.Sprintf("%s/%d", root, p), wire.PermAll)
			for k := range 99 {
				create(fmt.Sprintf("%s/%d/%d", root, p, k), wire.PermAll)
			}
		}
	}
	create("/secret/1/5/unreadable", wire.PermAll&^wire.PermRead)
	create("/fixed/1/parent", wire.PermAll&^wire.PermDelete)
	create("/fixed/1/parent/child", wire.PermAll)
	create("/leaf/1/5/readonly", wire.PermRead) // a recursive removal checks this znode's ACL, while a plain delete checks only its parent's
	create("/keeper", wire.PermAll)
	create("/keeper/mine", wire.PermAll)
	if err := loadgen.Execute(t.Context(), []string{addr}, loadgen.SourceOf(all)); err != nil {
		t.Fatal(err)
	}
	return addr
}

// runCounted runs a script, and returns its output and its number of requests, without connect and close.
func runCounted(t *testing.T, s shellOptions, addr, chroot, script string) (printed string, requests int) {
	t.Helper()
	proxy := record(t, addr)
	s.server, s.timeout = proxy.addr()+chroot, time.Hour // a long session timeout, so that no pings are counted as requests
	var out bytes.Buffer
	if err := run(t.Context(), s, nil, strings.NewReader(script), &out, &out); err != nil && !errors.Is(err, output.ErrFailed) {
		t.Fatal(err)
	}
	proxy.mu.Lock()
	defer proxy.mu.Unlock()
	return out.String(), len(slices.DeleteFunc(slices.Clone(proxy.lines), func(line string) bool { return line[0] != '>' })) - 2
}

// TestLister_RecursiveRequestsGiveSameOutputWithFewerRoundTrips compares the output and the resulting tree with and
// without ClickHouse Keeper's extensions.
func TestLister_RecursiveRequestsGiveSameOutputWithFewerRoundTrips(t *testing.T) {
	asJSON, shortFrames := shellOptions{json: true}, shellOptions{client: javaConfig{maxFrame: 4000}}
	with, without := serveTrees(t, "all"), serveTrees(t, "none")
	for _, c := range []struct {
		shellOptions
		chroot, script, want string
		maxRequests          int // request limit with Keeper's extensions
	}{
		{script: "ls -R /wide", want: "/wide/9/98\n", maxRequests: 5},
		{script: "ls -R /wide/3/7", want: "/wide/3/7\n", maxRequests: 5},
		{script: "ls -R /none", want: "Node does not exist: /none", maxRequests: 4},
		{script: "ls -R /keeper\ngetAllChildrenNumber /keeper", want: "/keeper\n/keeper/mine\n1\n", maxRequests: 6},
		{script: "ls -R /", chroot: "/wide", want: "\n/9/98\n", maxRequests: 5},
		{script: "ls -R /wide", shellOptions: shortFrames, want: "/wide/9/98\n", maxRequests: 1206},
		{script: "ls -R /secret", want: "Insufficient permission : /secret/1/5/unreadable", maxRequests: 308},
		{script: "ls -R -w /wide/2\ncreate /wide/2/7/new", want: "NodeChildrenChanged path:/wide/2/7 ", maxRequests: 104},
		{script: "deleteall /secret\ngetAllChildrenNumber /secret", want: "Insufficient permission : /secret/1/5/unreadable\n301\n", maxRequests: 308},
		{script: "deleteall /fixed -b 50\nls -R /fixed", shellOptions: asJSON, want: `"/fixed/1/parent/child"`, maxRequests: 17},
		{script: "deleteall /leaf -b 5000\nls /leaf", shellOptions: asJSON, want: `"deleted":1202,"ok":true`, maxRequests: 7},
		{script: "deleteall /wide/0\nls /wide/0", shellOptions: asJSON, want: `"deleted":100,"ok":true`, maxRequests: 6},
		{script: "deleteall /wide -b 5000\nls /wide", shellOptions: asJSON, want: `"deleted":1102,"ok":true`, maxRequests: 6},
	} {
		got, few := runCounted(t, c.shellOptions, with, c.chroot, c.script)
		want, many := runCounted(t, c.shellOptions, without, c.chroot, c.script)
		t.Logf("%q: %d requests, and %d without Keeper's", c.script, few, many)
		if a, b := sortOut(got, ""), sortOut(want, ""); a != b {
			t.Errorf("%q prints something else with Keeper's requests:\n%s", c.script, diff(want, got))
		}
		if !strings.Contains(got, c.want) || few > c.maxRequests {
			t.Errorf("%q: %d requests, want at most %d, and %q in what ends with %q", c.script, few, c.maxRequests, c.want, got[max(0, len(got)-200):])
		}
	}
}

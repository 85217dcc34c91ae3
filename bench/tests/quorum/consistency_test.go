//go:build integration

package quorum

import (
	"regexp"

	"troupe/actors/actortest/wait"
	"troupe/bench/checks"
	"troupe/bench/clients"
	"troupe/wire/client"
	"troupe/wire/probe"
)

var zxidLine = regexp.MustCompile(`(?m)^Zxid: (0x[0-9a-f]+)$`)

// zxid returns the last applied zxid that srvr reports.
func (e *ensemble) zxid(server int) string {
	answer, err := probe.FourLetterWord(e.ctx, e.Addr(server), "srvr")
	if m := zxidLine.FindStringSubmatch(answer); err == nil && m != nil {
		return m[1]
	}
	return ""
}

// wantEqualTrees reads every server's tree, fails unless they are equal, and returns that tree. No client may write meanwhile.
func (e *ensemble) wantEqualTrees(servers ...int) clients.Tree {
	e.Helper()
	if len(servers) == 0 {
		servers = e.others()
	}
	trees := make([]clients.Tree, len(servers))
	for k, i := range servers {
		e.use(i, func(conn *client.Conn) (err error) {
			trees[k], err = clients.ReadTree(wait.WithTimeout(e.T, waitTimeout), conn, "/")
			return err
		})
	}
	for k := 1; k < len(servers); k++ {
		for _, c := range checks.CompareTrees(trees[0], trees[k]) {
			e.Errorf("server.%d and server.%d: %s", servers[0]+1, servers[k]+1, c)
		}
	}
	wait.Within(e.T, waitTimeout, "all servers are at one zxid", func() bool {
		for _, i := range servers {
			if z := e.zxid(i); z == "" || z != e.zxid(servers[0]) {
				return false
			}
		}
		return true
	})
	return trees[0]
}

//go:build integration

package damage

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// corruptLastWrite flips a bit near the end of the newest journal of a log that has no segments.
func (c *cluster) corruptLastWrite(s *servers.Server) {
	c.Helper()
	journals, _ := filepath.Glob(filepath.Join(dataOf(s), "log*", "*.log")) // the pattern is valid
	if len(journals) == 0 {
		c.Fatal("the log has no journal")
	}
	path := journals[len(journals)-1]
	b, err := os.ReadFile(path)
	require.NoError(c.T, err)
	b[len(bytes.TrimRight(b, "\x00"))-2] ^= 0x40
	require.NoError(c.T, os.WriteFile(path, b, 0o600))
}

func TestStandalone_CorruptLastWriteIsReportedAndRepaired(t *testing.T) {
	for name, config := range map[string][]string{"without a watermark": {"forceSync=no"}, "with a watermark": nil} {
		t.Run(name, func(t *testing.T) {
			servertest.SkipUnlessLong(t)
			t.Parallel()
			c := newCluster(t, 1, config...)
			s := c.servers[0]
			c.write(s, 10)
			c.stop(true, s)
			c.corruptLastWrite(s)
			for range 2 { // the first start drops the corrupt write
				c.wantRefusal(s, "--accept-data-loss")
			}
			if out, err := c.troupe("repair", configOf(s)); err == nil || !strings.Contains(out, "--accept-data-loss") {
				t.Fatalf("troupe repair: %v: %s; want it to ask for --accept-data-loss", err, out)
			}
			c.repairByHand(s, "--accept-data-loss")
			c.start(s)
			c.awaitServing(s)
			if n := c.missing(s); n > 1 {
				t.Errorf("%d writes are missing, want at most the corrupt one", n)
			}
		})
	}
}

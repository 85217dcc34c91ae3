//go:build integration

package cli

import (
	"testing"

	"troupe/bench/zktest"
)

func TestSetQuota_RepairsAQuotaWithoutItsUsage(t *testing.T) {
	server := zktest.Start(t).Addr()
	for _, words := range [][]string{{"create", "/a", "abc"}, {"setquota", "-n", "5", "/a"}, {"delete", "/zookeeper/quota/a/zookeeper_stats"},
		{"create", "/a/b", "d"}, {"setquota", "-b", "9", "/a"}} {
		if _, errs, err := runOnce(t.Context(), server, nil, words...); err != nil {
			t.Fatalf("%q: %s, %v", words, errs, err)
		}
	}
	expectData(t, server, "/zookeeper/quota/a/zookeeper_stats", "count=2,bytes=4")
}

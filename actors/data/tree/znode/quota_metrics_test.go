package znode

import (
	"fmt"
	"maps"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func TestQuotas_SummedByNamespace(t *testing.T) {
	w := newFixture(t)
	if q := w.tree.Quotas(); q != nil {
		t.Errorf("Quotas() = %v, want nil without quotas", q)
	}
	for _, path := range []string{"/app", "/app/a", "/app/b", "/other"} {
		w.ok(createData(path, "12345"))
	}
	w.limit("/app/a", "count=5,bytes=-1")
	w.limit("/app/b", "count=7,bytes=100,byteHardLimit=50")
	w.limit("/other", "count=-1,bytes=9")
	want := map[string]Quota{"app": {CountLimit: 12, BytesLimit: 49, Count: 2, Bytes: 10}, "other": {CountLimit: -1, BytesLimit: 9, Count: 1, Bytes: 5}}
	if got := w.tree.Quotas(); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// TestQuotas_ScanIsBounded: other znodes below /zookeeper/quota, of which clients may create any number, do not delay
// the tree.
func TestQuotas_ScanIsBounded(t *testing.T) {
	tree := New()
	put := func(path, data string) {
		tree.insert(path, &schema.Znode{Data: []byte(data), ACL: &wire.OpenACL})
	}
	limit := func(path string) {
		put(quotaPath+path, "")
		put(quotaPath+path+limitsName, "count=5,bytes=-1")
		put(quotaPath+path+statsName, "count=1,bytes=0")
	}
	limit("/app")
	for i := range maxQuotaNodes {
		put(fmt.Sprint(quotaPath, "/", i), "")
	}
	limit("/late")
	if got := tree.Quotas(); len(got) != 1 || got["app"].CountLimit != 5 {
		t.Errorf("got quotas %v, want only app, which is among the first %d znodes", got, maxQuotaNodes)
	}
}

// Clients write these znodes, one at a time and with any data.
func TestQuotas_IgnoreAnIncompleteOrMalformedQuota(t *testing.T) {
	const limits, stats = "/zookeeper/quota/a/zookeeper_limits", "/zookeeper/quota/a/zookeeper_stats"
	for what, c := range map[string]struct {
		change           wire.Request
		listed, exceeded bool
	}{
		"at the limit":     {change: set(stats, "count=1,bytes=0"), listed: true},
		"over the limit":   {change: set(stats, "count=2,bytes=0"), listed: true, exceeded: true},
		"no limits":        {change: del(limits)},
		"no usage":         {change: del(stats)},
		"malformed limits": {change: set(limits, ",count=1")},
		"malformed usage":  {change: set(stats, "count=x")},
	} {
		w := newFixture(t)
		w.ok(create("/zookeeper/quota/a"), createData(limits, "count=1,bytes=-1"), create(stats), c.change)
		_, listed := w.tree.Quotas()["a"]
		if _, exceeded := w.tree.ExceededLimit("/a"); listed != c.listed || exceeded != c.exceeded {
			t.Errorf("%s: listed = %t, exceeded = %t; want %t, %t", what, listed, exceeded, c.listed, c.exceeded)
		}
	}
}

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

package responder

import (
	"testing"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// TestApacheDigest_MatchesAFullRecomputation: after each transaction, the incremental Apache-compatible digest equals a
// full recomputation.
func TestApacheDigest_MatchesAFullRecomputation(t *testing.T) {
	r, told := New(znode.New(), 0, ""), 0
	of := func(path string, z *schema.Znode) uint64 {
		return uint64(len(path))*1_000_003 + uint64(z.Pzxid)<<8 + uint64(z.Version)
	}
	r.TrackApacheDigest(&ApacheDigest{NodeDigest: of, OnDigest: func(at wire.Zxid, total uint64) {
		told++
		whole := &ApacheDigest{NodeDigest: of}
		whole.Init(r.Tree())
		if at != r.Tree().AppliedZxid() || total != whole.total {
			t.Errorf("%v: got %d, not %d; want the incremental checksum to equal a full recomputation", at, total, whole.total)
		}
	}})
	create := func(path string) wire.Request {
		return &wire.Create{Kind: wire.OpCreate, Path: path, ACL: wire.OpenACL}
	}
	requests := []wire.Request{create("/a"), create("/a/b"), &wire.SetData{Path: "/a", Version: -1}, create("/a"),
		&wire.Multi{Ops: []wire.Request{create("/a/c"), &wire.Delete{Path: "/a/c", Version: -1}, &wire.Delete{Path: "/a/b", Version: -1}}}}
	for i, q := range requests {
		r.Apply(&schema.Record{Zxid: wire.Zxid(i + 1), ClusterVersion: schema.MaxClusterVersion, Op: q.Op(), Request: q})
	}
	if told != len(requests) {
		t.Errorf("got %d digests, want %d", told, len(requests))
	}
}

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
	var total, whole testSum
	r.TrackApacheDigest(&ApacheDigest{Sum: &total, OnDigest: func(at wire.Zxid) {
		told++
		(&ApacheDigest{Sum: &whole}).Init(r.Tree())
		if at != r.Tree().AppliedZxid() || total != whole {
			t.Errorf("%v: got %d, not %d; want the incremental checksum to equal a full recomputation", at, total, whole)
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

type testSum uint64

func (s *testSum) Reset()                              { *s = 0 }
func (s *testSum) Add(path string, z *schema.Znode)    { *s += testSumOf(path, z) }
func (s *testSum) Remove(path string, z *schema.Znode) { *s -= testSumOf(path, z) }

func testSumOf(path string, z *schema.Znode) testSum {
	return testSum(len(path))*1_000_003 + testSum(z.Pzxid)<<8 + testSum(z.Version)
}

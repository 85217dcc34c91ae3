package wire

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// TestChunkedBody_ChunksConcatenateToWholeBody: the concatenated chunks equal the body encoded at once, their total
// length is Size, and no chunk is much larger than ChunkSize.
func TestChunkedBody_ChunksConcatenateToWholeBody(t *testing.T) {
	names := func(n int) (v []string) {
		for i := range n {
			v = append(v, fmt.Sprintf("%0*d", i%90, i))
		}
		return v
	}
	paths := func(lists ...PathList) *PathsReply {
		r := &PathsReply{}
		for _, l := range lists {
			r.Add(l)
		}
		return r
	}
	long := bytes.Repeat([]byte("x"), 3*ChunkSize+1)
	results := []Result{{Op: OpGetData, Err: NoNode}, {Op: OpGetData, Body: &DataReply{long, sampleStat}},
		{Op: OpGetChildren, Body: &NamesReply{Names: names(100)}}, {Op: OpError, Err: NoAuth}}
	for _, p := range []ChunkedBody{
		&DataReply{nil, sampleStat}, &DataReply{[]byte{}, sampleStat}, &DataReply{long[:ChunkSize], sampleStat}, &DataReply{long, sampleStat},
		&NamesReply{}, &NamesReply{Names: names(1)}, &NamesReply{Names: names(5000)}, &NamesStatReply{Names: nil, Stat: sampleStat},
		&NamesStatReply{Names: names(5000), Stat: sampleStat},
		&MultiReadReply{}, &MultiReadReply{MultiReply: MultiReply{results}}, &MultiReadReply{MultiReply: MultiReply{append(results, results...)}},
		&MultiReadReply{MultiReply: MultiReply{results[:3]}, ForKeeper: true}, &ChildrenReply{},
		&ChildrenReply{Names: names(5000)},
		&ChildrenReply{Names: names(3000), Stat: sampleStat, Stats: make([]Stat, 3000)},
		&ChildrenReply{Names: names(3000), Data: slices.Repeat([][]byte{nil, {}, []byte("data"), long[:1000]}, 750)},
		&ChildrenReply{Names: names(2), Stats: make([]Stat, 2), Data: [][]byte{{1}, {2}}},
		&PathsReply{}, paths(PathList{"/", names(1)}), paths(slices.Repeat([]PathList{{"/a/", names(50)}, {"/a/b/", names(3)}}, 200)...),
	} {
		want := &Reply{ReplyHeader{5, 7, OK}, p}
		var whole, pieces Encoder
		whole.ReplyFrame(want)
		pieces.BeginReply(&want.ReplyHeader, p.Size())
		count := 0
		for at := 0; at >= 0; count++ {
			from := pieces.Len()
			at = p.EncodeChunk(&pieces, at)
			if _, multi := p.(*MultiReadReply); !multi && pieces.Len()-from > ChunkSize+1200 {
				t.Errorf("%T: a chunk has %d bytes, want about ChunkSize", p, pieces.Len()-from)
			}
		}
		if !bytes.Equal(whole.Bytes(), pieces.Bytes()) {
			t.Errorf("%T of %d bytes differs in %d pieces", p, whole.Len(), count)
		}
		if p.Size() > 4*ChunkSize && count < 3 {
			t.Errorf("%T of %d bytes is encoded in %d chunks, want at least 3", p, p.Size(), count)
		}
	}
}

func TestChunkedBody_WeightReflectsMemoryUse(t *testing.T) {
	paths := &PathsReply{}
	paths.Add(PathList{"/", make([]string, 100)})
	for _, p := range []ChunkedBody{&DataReply{Data: make([]byte, 1000)}, &NamesReply{Names: strings.Split(strings.Repeat("x,", 100), ",")},
		&MultiReadReply{MultiReply: MultiReply{make([]Result, 10)}}, &ChildrenReply{Stats: make([]Stat, 20)}, paths} {
		if p.Weight() < 1000 {
			t.Errorf("%T has weight %d, want at least 1000", p, p.Weight())
		}
	}
}

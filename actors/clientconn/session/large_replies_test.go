package session

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"testing"

	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// TestSession_ZeroCopyRepliesMatchNormalEncoding covers replies that exceed the socket buffer, small replies between
// them, and child lists that share a backing array.
func TestSession_ZeroCopyRepliesMatchNormalEncoding(t *testing.T) {
	t.Parallel()
	client, _, tell := resumed(t)
	names := make([]string, 60_000)
	for i := range names {
		names[i] = fmt.Sprintf("%0*d", i%40, i)
	}
	data, stat := pattern(maxUncontendedWrite+1), wire.Stat{Czxid: 5, Version: 7}
	bodies := []wire.Body{&wire.NamesReply{Names: names}, &wire.PathReply{Path: "/small"}, &wire.NamesStatReply{Names: names, Stat: stat},
		&wire.NamesReply{Names: names[:minSharedNames]}, &wire.NamesReply{Names: names[:minSharedNames+1]}, &wire.NamesReply{Names: names[1:]},
		&wire.DataReply{Data: data, Stat: stat}, &wire.DataReply{Data: data[:maxUncontendedWrite], Stat: stat}, &wire.DataReply{Data: data[:minSharedBytes]},
		&wire.DataReply{Data: data[:minSharedBytes-1]}, &wire.DataReply{Data: data[:minSharedBytes-1]}, &wire.DataReply{Data: data[:2*maxSharedWrite]}}
	var want wire.Encoder
	var replies []wire.Reply
	for i, b := range slices.Repeat(bodies, 4) {
		replies = append(replies, wire.Reply{Xid: wire.Xid(i + 1), Body: b})
		want.ReplyFrame(&replies[i])
	}
	tell(&responder.Deliver{Replies: replies})
	length := make([]byte, lengthPrefixSize)
	if _, err := io.ReadFull(client, length); err != nil {
		t.Fatal(err)
	}
	got := make([]byte, int(length[3])+want.Len())
	if _, err := io.ReadFull(client, got); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got[length[3]:], want.Bytes()) { // skip the connect response
		t.Errorf("the %d bytes that the client got differ from the encoded replies", want.Len())
	}
}

func TestListCache_SharesChunksUpToItsLimit(t *testing.T) {
	var lc listCache
	lc.chunks = map[chunkKey]listChunk{} // a non-nil map, so that add starts no expiry timer
	names := slices.Repeat([]string{"0123456789ab"}, 2*maxCachedLists/16)
	first, _ := lc.appendChunks(nil, names, 0)
	for at := 0; at >= 0; {
		_, at = lc.appendChunks(nil, names, at)
	}
	if again, _ := lc.appendChunks(nil, names, 0); &again[0][0] != &first[0][0] || lc.bytes > maxCachedLists {
		t.Errorf("first chunk shared: %v, %d bytes cached; want true, and at most %d", &again[0][0] == &first[0][0], lc.bytes, maxCachedLists)
	}
}

func TestSession_DryRunsLargeWritesUntilOneSucceeds(t *testing.T) {
	client, asked, tell := resumed(t)
	xid := wire.Xid(0)
	write := func() {
		xid++
		var e wire.Encoder
		e.RequestFrame(xid, &wire.SetData{Path: "/a", Data: make([]byte, 2*largeFrame), Version: -1})
		if _, err := client.Write(e.Bytes()); err != nil {
			t.Fatal(err)
		}
	}
	answer := func(code wire.ErrorCode, body wire.Body) {
		tell(&responder.Deliver{Replies: []wire.Reply{{Xid: xid, Err: code, Body: body}}})
		if _, err := io.CopyN(io.Discard, client, 1); err != nil {
			t.Fatal(err)
		}
	}
	for _, failure := range []func(){
		func() { answer(wire.BadVersion, nil) },
		func() {
			answer(wire.OK, &wire.MultiReply{Results: []wire.Result{{Op: wire.OpError, Err: wire.NoNode}}})
		},
	} {
		write()
		must[*responder.DryRun](t, asked)
		tell(&responder.NeedsProposal{})
		must[*sessions.Submit](t, asked)
		answer(wire.OK, &wire.StatReply{})
		write()
		must[*sessions.Submit](t, asked)
		failure()
	}
	write()
	must[*responder.DryRun](t, asked)
}

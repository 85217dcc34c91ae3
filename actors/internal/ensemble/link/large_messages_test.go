package link

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/internal/ensemble/role"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

func noise(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b) // it never fails
	return b
}

// The sizes are around each threshold, with short messages in between. Each is sent in one part, and in several.
func TestLink_DeliversMessagesOfAnySize(t *testing.T) {
	t.Parallel()
	random := noise(maxReservedBytes + 1<<20)
	for name, c := range map[string]struct {
		setup       setup
		linkVersion uint8
	}{
		"queued":           {linkVersion: maxLinkVersion},
		"plain":            {setup: setup{change: plainSockets}, linkVersion: maxLinkVersion},
		"TLS":              {setup: setup{change: plainSockets, security: secret(t, aSecret)}, linkVersion: maxLinkVersion},
		"previous release": {setup: setup{change: plainSockets}, linkVersion: minLinkVersion},
	} {
		c.setup.timeout = 10 * waitTimeout
		_, a, b := pair(t, c.setup)
		change(b, func(h *peermsg.Hello) {
			h.LinkVersions = peermsg.VersionRange{Low: c.linkVersion - 1, High: c.linkVersion}
		})
		b.send(1, &Disconnect{"another version"})
		again(t, a, b)
		var sent, got [][]byte
		for _, size := range []int{0, 1, 127, 128, maxCopiedBytes, schema.MinSharedBytes - 1, schema.MinSharedBytes, fragmentSize, fragmentSize + 1,
			3*fragmentSize - 1, 3 * fragmentSize, 3*fragmentSize + 1, maxReservedBytes + fragmentSize + 1, 5, 0} {
			m := random[len(sent):][:size]
			cut := min(size, fragmentSize)
			a.send(2, &role.Send{Messages: []peermsg.Parts{{m}, {m[:cut/2], m[cut/2 : cut], nil, m[cut:], nil}}})
			sent = append(sent, m, m)
		}
		for range sent {
			got = append(got, receive(t, "a message", b.links[1].got))
		}
		for i := range sent { // only now, so that memory that was used again shows
			if !bytes.Equal(got[i], sent[i]) {
				t.Fatalf("%s: message %d differs: got %d bytes, want %d", name, i, len(got[i]), len(sent[i]))
			}
		}
	}
}

// A peer of the previous release would close the link at a chunk.
func TestLink_RetainsLargeMessagesByReferenceIfThePeerKnowsChunks(t *testing.T) {
	t.Parallel()
	for version, wantShared := range map[uint8]bool{minVersionForChunks - 1: false, minVersionForChunks: true} {
		f, a, b := pair(t, setup{stepped: true})
		change(b, func(h *peermsg.Hello) { h.LinkVersions = peermsg.VersionRange{Low: version - 1, High: version} })
		b.send(1, &Disconnect{"another version"})
		again(t, a, b)
		f.freeze()
		message := noise(900_000)
		a.send(2, one(message))
		stream := a.dialedStream(2)
		var retained peermsg.Parts
		wait.Until(t, "the message is retained", func() bool {
			stream.mu.Lock()
			defer stream.mu.Unlock()
			retained = slices.Clone(stream.unconfirmed.parts)
			return retained.Len() > len(message)
		})
		shared := slices.ContainsFunc(retained, func(part []byte) bool { return &part[0] == &message[0] })
		if shared != wantShared {
			t.Errorf("link version %d: the link refers to the message: %v, want %v", version, shared, wantShared)
		}
	}
}

// Without the frames in the middle, the bytes of two messages add up to the announced size.
func TestLink_DeliversNoMessageWithALostChunk(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{})
	p := a.net.peers.get(2)
	sendChunk := func(data string) {
		p.out.sent++
		p.sendFrameLocked(&encodedPayload{chunkType, []byte(data)}, len(data))
	}
	p.mu.Lock()
	p.frameLocked(p.next(kindAnnouncement), []byte{2})
	sendChunk("a")
	p.out.sent += 4 // lost: a chunk, the last fragment, the next announcement, and its first chunk
	sendChunk("B")
	p.frameLocked(p.next(kindLastFragment))
	p.mu.Unlock()
	if err := receive(t, "down", b.links[1].downs); !strings.Contains(err.Error(), "out of order") || len(b.links[1].got) > 0 {
		t.Errorf("the link ends with %v after %d messages, want a gap and no message", err, len(b.links[1].got))
	}
}

func TestReassembly_RefusesWhatWasNotAnnounced(t *testing.T) {
	const limit = 100
	type step func(*reassembly) error
	announce := func(payload ...byte) step { return func(r *reassembly) error { return r.announce(payload, limit) } }
	chunk := func(size int) step { return func(r *reassembly) error { return r.addChunk(make([]byte, size)) } }
	fragment := func(size int) step {
		return func(r *reassembly) error { return r.addFragment(make([]byte, size), limit) }
	}
	last := func(size int) step {
		return func(r *reassembly) error { _, err := r.finish(make([]byte, size), limit); return err }
	}
	for name, steps := range map[string][]step{ // only the last step fails
		"no size":                       {announce()},
		"size 0":                        {announce(0)},
		"half a size":                   {announce(0x80)},
		"bytes after the size":          {announce(1, 1)},
		"a size over the limit":         {announce(limit), chunk(limit), last(0), announce(limit + 1)},
		"two announcements":             {announce(5), announce(5)},
		"announcement after a fragment": {fragment(1), announce(5)},
		"chunk without an announcement": {chunk(1)},
		"chunk after the end":           {announce(5), chunk(5), last(0), chunk(1)},
		"empty chunk":                   {announce(5), chunk(0)},
		"too many bytes":                {announce(5), chunk(3), chunk(3)},
		"too few bytes":                 {announce(5), chunk(4), last(0)},
		"data in the last fragment":     {announce(5), chunk(5), last(1)},
		"fragment among chunks":         {announce(5), fragment(1)},
		"empty fragment":                {fragment(0)},
		"only an empty last fragment":   {last(0)},
		"fragments over the limit":      {fragment(limit - 1), last(1), fragment(limit), last(1)},
	} {
		var r reassembly
		for i, step := range steps {
			if err := step(&r); (err != nil) != (i == len(steps)-1) {
				t.Errorf("%s: step %d of %d returns %v", name, i+1, len(steps), err)
			}
		}
	}
}

func TestReassembly_ReservesMemoryOnlyAsBytesArrive(t *testing.T) {
	var r reassembly
	if err := r.announce(binary.AppendUvarint(nil, 1<<30), 1<<30); err != nil {
		t.Fatal(err)
	}
	for len(r.message) <= maxReservedBytes {
		if err := r.addChunk(r.placeOfChunk(fragmentSize)); err != nil {
			t.Fatal(err)
		}
		if cap(r.message) > max(maxReservedBytes, 2*len(r.message)) {
			t.Fatalf("%d bytes are reserved after %d have arrived", cap(r.message), len(r.message))
		}
	}
}

package peermsg

import "slices"

// Parts is an encoded message: the concatenation of its elements.
type Parts [][]byte

// Len returns the size of the message in bytes.
func (p Parts) Len() (n int) {
	for _, part := range p {
		n += len(part)
	}
	return n
}

// AppendTo appends the message to b.
func (p Parts) AppendTo(b []byte) []byte {
	for _, part := range p {
		b = append(b, part...)
	}
	return b
}

// minSharedBytes is the size from which PackParts does not copy a record's data.
const minSharedBytes = 16 << 10

// maxKeptBytes is the size of the largest buffer that a Packer reuses.
const maxKeptBytes = 512 << 10

// PackParts encodes a message like PackMessage, but into the Packer's own memory, and without copying large records:
// their data become parts of the result, and must not change while that is in use. The result is valid until Release.
func (p *Packer) PackParts(m PeerMessage) Parts {
	if size := sizeHint(m) - sharedBytes(m); size > cap(p.free) {
		p.buffer = make([]byte, 0, max(size, min(2*cap(p.buffer), maxKeptBytes))) // earlier results keep the old buffer
		p.free = p.buffer
	}
	first := len(p.parts)
	p.pack(p.free, m, true)
	p.endPart()
	return slices.Clip(p.parts[first:])
}

// endPart makes a part of the bytes that have been encoded since the last one.
func (p *Packer) endPart() {
	part := p.w.End()
	p.parts = append(p.parts, slices.Clip(part))
	p.free = part[len(part):]
}

// Release lets the Packer reuse the memory of all results of PackParts.
func (p *Packer) Release() {
	if cap(p.buffer) > maxKeptBytes {
		p.buffer = nil
	}
	p.free = p.buffer
	clear(p.parts)
	p.parts = p.parts[:0]
}

// sharedBytes returns how many bytes of a message PackParts does not copy.
func sharedBytes(m PeerMessage) (n int) {
	add := func(data []byte) {
		if len(data) >= minSharedBytes {
			n += len(data)
		}
	}
	switch m := m.(type) {
	case *SubmitRequest:
		for i := range m.Requests {
			add(m.Requests[i].Body)
		}
	case *Propose:
		for i := range m.Entries {
			add(m.Entries[i].Data)
		}
	}
	return n
}

// recordData encodes the data of a record, after its length.
func (c *coder) recordData(data []byte) {
	p := c.packer
	if !c.sharing || len(data) < minSharedBytes {
		p.w.Raw(data)
		return
	}
	p.endPart()
	p.parts = append(p.parts, data)
	p.w.Reset(p.free)
}

package peermsg

import (
	"slices"

	"troupe/wire/schema"
)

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

// PackParts encodes a message like PackMessage, but without copying large records: their data become parts of the result.
// The other parts are in new memory.
func (p *Packer) PackParts(m PeerMessage) Parts {
	p.pack(make([]byte, 0, sizeHint(m)-sharedBytes(m)), m, true)
	p.endPart()
	parts := p.parts
	p.parts = nil
	return parts
}

// endPart makes a part of the bytes that have been encoded since the last one. It returns the rest of their buffer.
func (p *Packer) endPart() (free []byte) {
	part := p.w.End()
	if len(part) > 0 {
		p.parts = append(p.parts, slices.Clip(part))
	}
	return part[len(part):]
}

// sharedBytes returns how many bytes of a message PackParts does not copy.
func sharedBytes(m PeerMessage) (n int) {
	switch m := m.(type) {
	case *SubmitRequest:
		for i := range m.Requests {
			n += schema.SharedSize(m.Requests[i].Body)
		}
	case *Propose:
		for i := range m.Entries {
			n += schema.SharedSize(m.Entries[i].Data) + schema.SharedSize(m.Entries[i].SharedBody)
		}
	}
	return n
}

// recordData encodes data of a record, after its length.
func (c *coder) recordData(data []byte) {
	p := c.packer
	if !c.sharing || schema.SharedSize(data) == 0 {
		p.w.Raw(data)
		return
	}
	p.w.Reset(p.endPart())
	p.parts = append(p.parts, data)
}

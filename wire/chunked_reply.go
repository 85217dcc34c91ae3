package wire

// ChunkedBody is a reply body that may be large, and is encoded chunk by chunk as the client reads. Encoding whole
// bodies for many slow clients would exhaust memory.
type ChunkedBody interface {
	Body
	// Size returns the length of the encoded body in bytes.
	Size() int
	// Weight returns the approximate number of bytes that the body retains in memory. It is called often, and must be
	// cheap.
	Weight() int
	// EncodeChunk appends about ChunkSize bytes of the body, starting at a cursor. The cursor is 0 in the first call,
	// and afterwards the result of the previous call. EncodeChunk returns -1 after the last chunk.
	EncodeChunk(e *Encoder, at int) (next int)
}

// ChunkSize is the approximate size of a chunk in bytes.
const ChunkSize = 32 << 10

// Memory overhead of a body per name or result, in bytes.
const (
	stringHeader = 16
	smallResult  = 150
)

// BeginReply appends the length and the header of a reply. The caller appends the body, of size bytes.
func (e *Encoder) BeginReply(h *ReplyHeader, size int) {
	if e.Xid64 != nil {
		size += 4
	}
	e.Int32(int32(ReplyHeaderSize + size))
	e.replyHeader(h)
}

// Size implements ChunkedBody.
func (r *DataReply) Size() int { return 4 + len(r.Data) + StatSize }

// Weight implements ChunkedBody.
func (r *DataReply) Weight() int { return len(r.Data) }

// EncodeChunk implements ChunkedBody. The cursor is a byte offset into Data.
func (r *DataReply) EncodeChunk(e *Encoder, at int) int {
	if at == 0 {
		e.bufferLength(r.Data)
	}
	next := min(at+ChunkSize, len(r.Data))
	e.buf = append(e.buf, r.Data[at:next]...)
	if next < len(r.Data) {
		return next
	}
	e.Stat(&r.Stat)
	return -1
}

// Size implements ChunkedBody.
func (r *NamesReply) Size() int { return stringsSize(r.Names, r.Bytes) }

// Weight implements ChunkedBody.
func (r *NamesReply) Weight() int { return len(r.Names) * stringHeader }

// EncodeChunk implements ChunkedBody. The cursor is an index into Names.
func (r *NamesReply) EncodeChunk(e *Encoder, at int) int { return e.stringsChunk(r.Names, at) }

// Size implements ChunkedBody.
func (r *NamesStatReply) Size() int { return stringsSize(r.Names, r.Bytes) + StatSize }

// Weight implements ChunkedBody.
func (r *NamesStatReply) Weight() int { return len(r.Names) * stringHeader }

// EncodeChunk implements ChunkedBody. The cursor is an index into Names.
func (r *NamesStatReply) EncodeChunk(e *Encoder, at int) int {
	next := e.stringsChunk(r.Names, at)
	if next < 0 {
		e.Stat(&r.Stat)
	}
	return next
}

func stringsSize(v []string, bytes int) int {
	if bytes == 0 {
		for _, s := range v {
			bytes += len(s)
		}
	}
	return 4 + 4*len(v) + bytes
}

// stringsChunk appends about ChunkSize bytes of a string vector, starting at the given index. It returns the next
// index, or -1 at the end. The first chunk starts with the vector's length.
func (e *Encoder) stringsChunk(v []string, at int) (next int) {
	if at == 0 {
		e.Int32(int32(len(v)))
	}
	for end := e.Len() + ChunkSize; at < len(v) && e.Len() < end; at++ {
		e.String(v[at])
	}
	if at < len(v) {
		return at
	}
	return -1
}

// encodeAll appends a whole body.
func encodeAll(r ChunkedBody, e *Encoder) {
	for at := r.EncodeChunk(e, 0); at > 0; {
		at = r.EncodeChunk(e, at)
	}
}

// Size implements ChunkedBody.
func (r *ChildrenReply) Size() int {
	n := r.NamesStatReply.Size() + 4 + StatSize*len(r.Stats) + 4 + 4*len(r.Data)
	for _, data := range r.Data {
		n += len(data)
	}
	return n
}

// Weight implements ChunkedBody.
func (r *ChildrenReply) Weight() int {
	const dataHeader = 24
	return r.NamesStatReply.Weight() + StatSize*len(r.Stats) + dataHeader*len(r.Data)
}

// EncodeChunk implements ChunkedBody. The cursor counts the names, Stats and data values encoded so far.
func (r *ChildrenReply) EncodeChunk(e *Encoder, at int) int {
	stats := len(r.Names)
	data, all := stats+len(r.Stats), stats+len(r.Stats)+len(r.Data)
	if at < stats || at == 0 {
		if next := r.NamesStatReply.EncodeChunk(e, at); next > 0 {
			return next
		}
		e.Int32(int32(len(r.Stats)))
		at = stats
		if at < all {
			return at
		}
	}
	end := e.Len() + ChunkSize
	for ; at < data && e.Len() < end; at++ {
		e.Stat(&r.Stats[at-stats])
	}
	if at < data {
		return at
	}
	if at == data {
		e.Int32(int32(len(r.Data)))
	}
	for first := at; at < all; at++ {
		if e.Len() >= end && at > max(first, data) {
			return at
		}
		e.Buffer(r.Data[at-data])
	}
	return -1
}

// Add appends the children of one znode to the reply, and updates Count and Bytes.
func (r *PathsReply) Add(l PathList) {
	r.Lists, r.Count = append(r.Lists, l), r.Count+len(l.Names)
	r.Bytes += len(l.Below) * len(l.Names)
	for _, name := range l.Names {
		r.Bytes += len(name)
	}
}

// Size implements ChunkedBody.
func (r *PathsReply) Size() int { return 4 + 4*r.Count + r.Bytes }

// Weight implements ChunkedBody.
func (r *PathsReply) Weight() int { return r.Count * stringHeader }

// EncodeChunk implements ChunkedBody. The cursor is an index into Lists.
func (r *PathsReply) EncodeChunk(e *Encoder, at int) int {
	if at == 0 {
		e.Int32(int32(r.Count))
	}
	for end := e.Len() + ChunkSize; at < len(r.Lists) && e.Len() < end; at++ {
		l := &r.Lists[at]
		for _, name := range l.Names {
			e.Int32(int32(len(l.Below) + len(name)))
			e.buf = append(append(e.buf, l.Below...), name...)
		}
	}
	if at < len(r.Lists) {
		return at
	}
	return -1
}

// MultiReadReply is the reply to a multiRead. If ForKeeper is set, it uses ClickHouse Keeper's encoding, in which a
// failed operation keeps its opcode and has no body.
type MultiReadReply struct {
	MultiReply
	ForKeeper bool
}

// multiHeaderSize is the length of a multi's header in bytes.
const multiHeaderSize = 9

// Size implements ChunkedBody.
func (r *MultiReadReply) Size() int {
	n := multiHeaderSize
	for i := range r.Results {
		n += r.size(&r.Results[i])
	}
	return n
}

// size returns the encoded size of a result, which is an error, a Stat or a chunked body.
func (r *MultiReadReply) size(one *Result) int {
	p, long := one.Body.(ChunkedBody)
	switch {
	case one.Err != OK && r.ForKeeper:
		return multiHeaderSize
	case one.Err != OK:
		return multiHeaderSize + 4
	case long:
		return multiHeaderSize + p.Size()
	}
	return multiHeaderSize + StatSize
}

// Weight implements ChunkedBody.
func (r *MultiReadReply) Weight() int {
	n := 0
	for i := range r.Results {
		n += smallResult
		if p, ok := r.Results[i].Body.(ChunkedBody); ok {
			n += p.Weight()
		}
	}
	return n
}

// Encode implements Body.
func (r *MultiReadReply) Encode(e *Encoder) { encodeAll(r, e) }

// EncodeChunk implements ChunkedBody. A large result is itself encoded in chunks, so the cursor combines the index of
// the current result with the cursor within that result.
func (r *MultiReadReply) EncodeChunk(e *Encoder, at int) int {
	stride := len(r.Results) + 1
	i, within := at%stride, at/stride
	for end := e.Len() + ChunkSize; i < len(r.Results) && e.Len() < end; i++ {
		one := &r.Results[i]
		body, long := one.Body.(ChunkedBody)
		switch {
		case one.Err != OK && r.ForKeeper:
			e.multiHeader(one.Op, false, one.Err)
		case one.Err == OK && long:
			if within == 0 {
				e.multiHeader(one.Op, false, OK)
			}
			within = max(body.EncodeChunk(e, within), 0)
			if within > 0 {
				return within*stride + i
			}
		default:
			e.result(one)
		}
	}
	if i < len(r.Results) {
		return i
	}
	e.multiHeader(-1, true, -1)
	return -1
}

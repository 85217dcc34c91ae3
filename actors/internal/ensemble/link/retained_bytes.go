package link

// retainedBytes refers to the bytes of a stream from the offset start to the offset end. They never change.
type retainedBytes struct {
	start, end uint64
	parts      [][]byte
}

func (r *retainedBytes) append(parts [][]byte) {
	for _, part := range parts {
		r.parts = append(r.parts, part)
		r.end += uint64(len(part))
	}
}

// dropBefore forgets the bytes before an offset, which must not exceed end.
func (r *retainedBytes) dropBefore(offset uint64) {
	for r.start < offset {
		n := min(offset-r.start, uint64(len(r.parts[0])))
		r.start += n
		r.parts[0] = r.parts[0][n:]
		if len(r.parts[0]) == 0 {
			r.parts[0] = nil // an empty slice would still keep its memory
			r.parts = r.parts[1:]
		}
	}
}

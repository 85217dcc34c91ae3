package schema

import "troupe/wire"

// FailedWrite is the body of an OpError record: a write that failed before it was logged, such as one that Apache
// ZooKeeper rejected during a live migration. It does not change the tree. Releases that do not know OpError ignore it.
type FailedWrite struct {
	Codes []wire.ErrorCode // the write's error code or, for a multi, one code per operation
	Multi bool
}

// Bytes encodes f.
func (f FailedWrite) Bytes() []byte {
	var e wire.Encoder
	e.Bool(f.Multi)
	e.Int32(int32(len(f.Codes)))
	for _, c := range f.Codes {
		e.Int32(int32(c))
	}
	return e.Bytes()
}

// DecodeFailedWrite decodes what Bytes has encoded.
func DecodeFailedWrite(b []byte) (f FailedWrite, err error) {
	d := wire.NewDecoder(b)
	f.Multi = d.Bool()
	for range d.Count(4) {
		f.Codes = append(f.Codes, wire.ErrorCode(d.Int32()))
	}
	return f, d.Err()
}

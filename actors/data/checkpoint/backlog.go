package checkpoint

import (
	"troupe/wire"
	"troupe/wire/schema"
)

// Backlog measures the records since the last checkpoint, for comparison with MaxBytes. The zero value is empty.
//
// A large value that is overwritten again costs the next checkpoint nothing, and is replayed quickly. Checkpoints at every
// MaxBytes of such values would write each live value again and again, and compactions once more. So these values do
// not count until the records total MaxLoggedBytes.
type Backlog struct {
	loggedBytes      int64
	overwrittenBytes int64
	largestValue     map[string]int // by path; at most MaxLoggedBytes/largeValueBytes entries per checkpoint
}

const largeValueBytes = 32 << 10

// Add counts a record.
func (b *Backlog) Add(r *schema.Record) {
	b.loggedBytes += int64(len(r.Body))
	mayHaveLargeValue := len(r.Body) >= largeValueBytes && (r.Op == wire.OpSetData || r.Op == wire.OpMulti)
	if !mayHaveLargeValue {
		return
	}
	request, _ := r.DecodedRequest() // a malformed request sets no value
	b.addValues(request)
}

func (b *Backlog) addValues(request wire.Request) {
	switch q := request.(type) {
	case *wire.Multi:
		for _, op := range q.Ops {
			b.addValues(op)
		}
	case *wire.SetData:
		if len(q.Data) < largeValueBytes {
			return
		}
		if b.largestValue == nil {
			b.largestValue = make(map[string]int)
		}
		// The largest value of a path always counts, because the later write may have failed.
		before := b.largestValue[q.Path]
		b.overwrittenBytes += int64(min(before, len(q.Data)))
		b.largestValue[q.Path] = max(before, len(q.Data))
	}
}

// Bytes returns the size that makes a checkpoint due when it reaches MaxBytes.
func (b *Backlog) Bytes() int64 {
	return max(b.loggedBytes-b.overwrittenBytes, b.loggedBytes/(MaxLoggedBytes/MaxBytes))
}

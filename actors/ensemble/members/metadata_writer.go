package members

import (
	"fmt"
	"maps"
	"slices"
	"sync"
)

// metadataWriter writes the metadata files that a running server updates after the fact. A server that starts from an outdated
// one could take former members for the present ones, or forget a loss of writes.
//
// A failure does not stop the server, whose memory may have the only copy of its data. Instead, the server reports a disk
// fault, and repeats the write until it succeeds.
type metadataWriter struct {
	o Options

	mu     sync.Mutex             // held during I/O
	failed map[string]failedWrite // by log code
}

type failedWrite struct {
	write func() error
	err   error
}

// persist runs a write, which supersedes a failed one with the same log code. An actor must not call it.
func (w *metadataWriter) persist(code string, write func() error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.attempt(code, write)
}

// repeatFailedWrites must run within membersActor.write.
func (w *metadataWriter) repeatFailedWrites() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for code, f := range maps.Clone(w.failed) {
		w.attempt(code, f.write)
	}
}

func (w *metadataWriter) attempt(code string, write func() error) {
	_, hadFailed := w.failed[code]
	delete(w.failed, code)
	if err := write(); err != nil {
		err = fmt.Errorf("%w. The server retries: correct the cause, and do not restart it until then", err)
		w.failed[code] = failedWrite{write: write, err: err}
		if !hadFailed {
			w.o.Log.Error().Str("code", code).Msg(err.Error())
		}
	}
	var fault error
	if len(w.failed) > 0 {
		fault = w.failed[slices.Min(slices.Collect(maps.Keys(w.failed)))].err
	}
	w.o.State.SetMetadataError(fault)
}

package backup

import (
	"context"
	"fmt"
	"io"
	"time"
)

// stallTimeout is how long a server may send nothing in the middle of an answer. A frozen server keeps its connections open.
const stallTimeout = time.Minute

func stalledFor(d time.Duration) error { return fmt.Errorf("the server has sent nothing for %v", d) }

// watchedBody cancels its request if a Read takes longer than stallTimeout.
type watchedBody struct {
	io.ReadCloser
	cancel context.CancelCauseFunc
}

func (w watchedBody) Read(b []byte) (int, error) {
	defer time.AfterFunc(stallTimeout, func() { w.cancel(stalledFor(stallTimeout)) }).Stop()
	return w.ReadCloser.Read(b)
}

func (w watchedBody) Close() error {
	defer w.cancel(nil)
	return w.ReadCloser.Close()
}

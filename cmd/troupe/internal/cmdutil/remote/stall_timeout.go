package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

// StallTimeout is how long a server may send nothing in the middle of an answer. A frozen server keeps its connections open.
const StallTimeout = time.Minute

// ErrStalled is wrapped by the cause with which WatchForStall cancels a request.
var ErrStalled = errors.New("the server has sent nothing")

func stalledFor(d time.Duration) error { return fmt.Errorf("%w for %v", ErrStalled, d) }

// WatchForStall sends a request for a download. It cancels the request if the response takes longer than timeout to begin, or a
// read of its body longer than StallTimeout. The caller closes the body.
func WatchForStall(ctx context.Context, timeout time.Duration, send func(context.Context) (*http.Response, error)) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer time.AfterFunc(timeout, func() { cancel(stalledFor(timeout)) }).Stop()
	r, err := send(ctx)
	if err != nil {
		cancel(nil)
		return nil, err
	}
	r.Body = watchedBody{r.Body, cancel}
	return r, nil
}

// watchedBody cancels its request if a Read takes longer than StallTimeout.
type watchedBody struct {
	io.ReadCloser
	cancel context.CancelCauseFunc
}

func (w watchedBody) Read(b []byte) (int, error) {
	defer time.AfterFunc(StallTimeout, func() { w.cancel(stalledFor(StallTimeout)) }).Stop()
	return w.ReadCloser.Read(b)
}

func (w watchedBody) Close() error {
	defer w.cancel(nil)
	return w.ReadCloser.Close()
}

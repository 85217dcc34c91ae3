package s3

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

// WriteSpacing is the time to leave between two writes of one object. Cloudflare R2 and Google Cloud Storage allow one
// write a second.
const WriteSpacing = 1100 * time.Millisecond

func (b *Bucket) awaitWriteSpacing(ctx context.Context) {
	select {
	case <-ctx.Done(): // the next request reports it
	case <-time.After(b.writeSpacing):
	}
}

// isContended reports whether a store has refused a request because of concurrent or too frequent writes of the object.
func isContended(err error) bool {
	response, _ := errors.AsType[minio.ErrorResponse](err)
	return response.StatusCode == http.StatusConflict || response.StatusCode == http.StatusTooManyRequests
}

// CompareAndSwap replaces an object if its ETag equals etag or, if etag is "", creates it if it does not exist. It
// returns the new ETag. After any error, even ErrPreconditionFailed, the write may have succeeded, because a request whose
// response was lost is retried.
func (b *Bucket) CompareAndSwap(ctx context.Context, name string, content []byte, etag string) (string, error) {
	if etag == "" {
		var o minio.PutObjectOptions
		o.SetMatchETagExcept("*")
		return b.putOnce(ctx, name, content, o)
	}
	// The standard quotes an ETag, but some stores compare If-Match with the bare one. Such a store shows by refusing a
	// write although the object still has that ETag.
	bare := b.wantsBareETag.Load()
	next, err := b.putIfMatch(ctx, name, content, etag, bare)
	if !errors.Is(err, ErrPreconditionFailed) || !b.hasETag(ctx, name, etag) {
		return next, err
	}
	next, err = b.putIfMatch(ctx, name, content, etag, !bare)
	if err == nil {
		b.wantsBareETag.Store(!bare)
	} else if errors.Is(err, ErrPreconditionFailed) && b.hasETag(ctx, name, etag) {
		err = b.toPathError(opWrite, name, errors.New("the S3 service refuses a write with If-Match although the ETag matches, "+
			"so it cannot hold a backup: use another service, or back up to a directory"))
	}
	return next, err
}

func (b *Bucket) hasETag(ctx context.Context, name, etag string) bool {
	o, err := b.Get(ctx, name)
	if err != nil {
		return false
	}
	defer o.Close()
	return o.ETag == etag
}

func (b *Bucket) putIfMatch(ctx context.Context, name string, content []byte, etag string, bare bool) (string, error) {
	var o minio.PutObjectOptions
	if bare {
		ctx = context.WithValue(ctx, bareETagKey{}, etag)
	} else {
		o.SetMatchETag(etag)
	}
	return b.putOnce(ctx, name, content, o)
}

// bareETagKey is the context key of an unquoted If-Match value, for which the MinIO client has no option.
type bareETagKey struct{}

// bareETagTransport adds that value to a request. A signature need not cover the header.
type bareETagTransport struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t bareETagTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if etag, ok := r.Context().Value(bareETagKey{}).(string); ok && r.Method == http.MethodPut {
		r = r.Clone(r.Context())
		r.Header.Set("If-Match", etag)
	}
	return t.RoundTripper.RoundTrip(r)
}

// CheckConditionalWrites returns an error unless the store enforces the conditions of CompareAndSwap. It leaves a small
// object with the given name.
func (b *Bucket) CheckConditionalWrites(ctx context.Context, name string) error {
	content := []byte("Troupe checks with this object that the store enforces conditional writes.\n")
	_, err := b.CompareAndSwap(ctx, name, content, "")
	if err == nil { // the object is new, or the condition was ignored
		b.awaitWriteSpacing(ctx)
		_, err = b.CompareAndSwap(ctx, name, content, "")
	}
	if errors.Is(err, ErrPreconditionFailed) {
		b.awaitWriteSpacing(ctx)
		_, err = b.CompareAndSwap(ctx, name, content, strings.Repeat("0", 32))
	}
	switch {
	case err == nil:
		return fmt.Errorf("the S3 service that hosts %s ignores conditional writes (If-Match, If-None-Match), so concurrent backups "+
			"could damage each other: upgrade the service, or back up to a directory", b)
	case errors.Is(err, ErrPreconditionFailed):
		return nil
	}
	return err
}

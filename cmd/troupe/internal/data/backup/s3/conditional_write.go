package s3

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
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

// CompareAndSwap replaces an object if its ETag equals etag or, if etag is "", creates it if it does not exist. It
// returns the new ETag. After any error, even ErrPreconditionFailed, the write may have succeeded, because a request whose
// response was lost is retried.
func (b *Bucket) CompareAndSwap(ctx context.Context, name string, content []byte, etag string) (string, error) {
	if etag == "" {
		return b.putOnce(ctx, name, content, s3.PutObjectInput{IfNoneMatch: new("*")})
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
	if !bare {
		etag = `"` + etag + `"`
	}
	return b.putOnce(ctx, name, content, s3.PutObjectInput{IfMatch: &etag})
}

// CheckConditionalWrites returns an error unless the store enforces the conditions of CompareAndSwap, and lists what was
// written. It leaves a small object with the given name.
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
		return b.checkListed(ctx, name)
	}
	return err
}

func (b *Bucket) checkListed(ctx context.Context, name string) error {
	isListed := false
	err := b.List(ctx, "", func(listed string, _ int64) bool {
		isListed = listed == name
		return !isListed
	})
	if err == nil && !isListed {
		return b.toPathError(opList, name, ErrIncompleteListing)
	}
	return err
}

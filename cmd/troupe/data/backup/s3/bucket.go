package s3

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// partSize bounds the memory of an upload. S3 allows 10,000 parts, so an object can have 156 GiB.
const partSize = 16 << 20

// Bucket gives access to the objects below a prefix in an S3 bucket. Object names are relative to the prefix.
type Bucket struct {
	core         *minio.Core
	name, prefix string
	hasRegion    bool // if not, the client asks the store for the bucket's region
	provider     *provider
	credentials  *credentials.Credentials // caches what the provider returns

	wantsBareETag atomic.Bool // the store compares If-Match with the unquoted ETag
	writeSpacing  time.Duration
}

func (b *Bucket) String() string { return scheme + strings.TrimSuffix(b.name+"/"+b.prefix, "/") }

// Object is an open object.
type Object struct {
	io.ReadCloser
	ETag string
	Size int64 // negative if it is unknown
}

// Get opens an object. Reading resumes after a broken connection.
func (b *Bucket) Get(ctx context.Context, name string) (*Object, error) {
	body, info, _, err := b.core.GetObject(ctx, b.name, b.prefix+name, minio.GetObjectOptions{})
	if err != nil {
		return nil, b.toPathError(opRead, name, err)
	}
	return &Object{&download{ReadCloser: body, ctx: ctx, bucket: b, name: name, etag: info.ETag, size: info.Size}, info.ETag, info.Size}, nil
}

type download struct {
	io.ReadCloser
	ctx          context.Context
	bucket       *Bucket
	name, etag   string
	size, offset int64
}

func (d *download) Read(p []byte) (int, error) {
	for attempt := 1; d.offset != d.size; attempt++ {
		n, err := d.ReadCloser.Read(p)
		d.offset += int64(n)
		if n > 0 || err == nil {
			return n, nil // a read error will recur on the next call
		}
		if err == io.EOF && d.size < 0 {
			break
		}
		if attempt < maxAttempts {
			err = d.resume()
		}
		if err != nil {
			return 0, d.bucket.toPathError(opRead, d.name, err)
		}
	}
	return 0, io.EOF
}

// resume requests the rest of the object. It compares ETags itself, because stores disagree on the form of If-Match.
func (d *download) resume() error {
	var o minio.GetObjectOptions
	if d.offset > 0 {
		if err := o.SetRange(d.offset, 0); err != nil {
			return err
		}
	}
	body, info, _, err := d.bucket.core.GetObject(d.ctx, d.bucket.name, d.bucket.prefix+d.name, o)
	if err != nil {
		return err
	}
	_ = d.ReadCloser.Close() // the connection is already broken, so ignore the error
	d.ReadCloser = body
	if info.ETag != d.etag {
		return minio.ErrorResponse{StatusCode: http.StatusPreconditionFailed}
	}
	return nil
}

// checksums returns the MD5 and SHA-256 with which the store verifies an upload. Buckets with Object Lock require MD5.
func checksums(content []byte) (md5Base64, sha256Hex string) {
	short, long := md5.Sum(content), sha256.Sum256(content)
	return base64.StdEncoding.EncodeToString(short[:]), hex.EncodeToString(long[:])
}

func (b *Bucket) putOnce(ctx context.Context, name string, content []byte, o minio.PutObjectOptions) (etag string, err error) {
	short, long := checksums(content)
	o.DisableContentSha256 = true // no streaming signature: the checksum is known
	for attempt := 1; ; attempt++ {
		info, err := b.core.PutObject(ctx, b.name, b.prefix+name, bytes.NewReader(content), int64(len(content)), short, long, o)
		if !isContended(err) || attempt == maxAttempts {
			return info.ETag, b.toPathError(opWrite, name, err)
		}
		b.awaitWriteSpacing(ctx)
	}
}

// Put uploads an object atomically. An error from the reader is returned unchanged. Put does not use the MinIO client's
// streaming upload, because that treats io.ErrUnexpectedEOF as the end of the data.
func (b *Bucket) Put(ctx context.Context, name string, from io.Reader) error {
	var part bytes.Buffer
	next := func() error {
		part.Reset()
		_, err := part.ReadFrom(io.LimitReader(from, partSize-bytes.MinRead)) // ReadFrom grows a buffer that has less room than MinRead
		return err
	}
	if err := next(); err != nil {
		return err
	}
	if part.Len() < partSize-bytes.MinRead {
		_, err := b.putOnce(ctx, name, part.Bytes(), minio.PutObjectOptions{})
		return err
	}
	key := b.prefix + name
	upload, err := b.core.NewMultipartUpload(ctx, b.name, key, minio.PutObjectOptions{})
	if err != nil {
		return b.toPathError(opWrite, name, err)
	}
	var parts []minio.CompletePart
	for err == nil && part.Len() > 0 {
		o := minio.PutObjectPartOptions{DisableContentSha256: true}
		o.Md5Base64, o.Sha256Hex = checksums(part.Bytes())
		done, failed := b.core.PutObjectPart(ctx, b.name, key, upload, len(parts)+1, bytes.NewReader(part.Bytes()), int64(part.Len()), o)
		if err = b.toPathError(opWrite, name, failed); err == nil {
			parts, err = append(parts, minio.CompletePart{PartNumber: len(parts) + 1, ETag: done.ETag}), next()
		}
	}
	if err == nil {
		_, failed := b.core.CompleteMultipartUpload(ctx, b.name, key, upload, parts, minio.PutObjectOptions{})
		err = b.toPathError(opWrite, name, failed)
	}
	if err != nil {
		_ = b.core.AbortMultipartUpload(ctx, b.name, key, upload) // if the abort fails, a later AbortUploads cleans up
	}
	return err
}

// List calls visit for the objects whose names begin with prefix, until it returns false.
func (b *Bucket) List(ctx context.Context, prefix string, visit func(name string, size int64) bool) error {
	for o := range b.core.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix + prefix, Recursive: true}) {
		if o.Err != nil {
			return b.toPathError(opList, prefix, o.Err)
		}
		if !strings.HasSuffix(o.Key, "/") && !visit(strings.TrimPrefix(o.Key, b.prefix), o.Size) { // S3 web consoles create placeholder objects for directories
			return nil
		}
	}
	return b.toPathError(opList, prefix, ctx.Err()) // the iterator may stop without an error when ctx ends
}

// Remove deletes an object, if it exists.
func (b *Bucket) Remove(ctx context.Context, name string) error {
	return b.toPathError(opRemove, name, b.core.RemoveObject(ctx, b.name, b.prefix+name, minio.RemoveObjectOptions{}))
}

// AbortUploads aborts the incomplete multipart uploads that killed writers have left. The callback selects them by
// object name.
func (b *Bucket) AbortUploads(ctx context.Context, abandoned func(name string) bool) error {
	found, err := b.core.ListMultipartUploads(ctx, b.name, b.prefix, "", "", "", 1000) // one page of results; the next call handles any further uploads
	if err != nil {
		return b.toPathError(opListUploads, "", err)
	}
	for _, u := range found.Uploads {
		if err == nil && abandoned(strings.TrimPrefix(u.Key, b.prefix)) {
			if err = b.core.AbortMultipartUpload(ctx, b.name, u.Key, u.UploadID); minio.ToErrorResponse(err).Code == minio.NoSuchUpload {
				err = nil
			}
		}
	}
	return b.toPathError(opAbortUploads, "", err)
}

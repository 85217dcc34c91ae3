package s3

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

// partSize bounds the memory of an upload. S3 allows 10,000 parts, so an object can have 156 GiB.
const partSize = 16 << 20

// Bucket gives access to the objects below a prefix in an S3 bucket. Object names are relative to the prefix.
type Bucket struct {
	name, prefix  string
	options       Options
	wantsBareETag atomic.Bool // the store compares If-Match with the unquoted ETag
	writeSpacing  time.Duration

	mu       sync.Mutex
	cfg      *aws.Config // nil if the next request has to load the settings
	client   *s3.Client
	reported string // the endpoint and the identity that Options.OnConnect has got last
}

func (b *Bucket) String() string { return scheme + strings.TrimSuffix(b.name+"/"+b.prefix, "/") }

func (b *Bucket) key(name string) *string { return new(b.prefix + name) }

func unquote(etag *string) string { return strings.Trim(aws.ToString(etag), `"`) }

// Object is an open object.
type Object struct {
	io.ReadCloser
	ETag string
	Size int64 // negative if it is unknown
}

// Get opens an object. Reading resumes after a broken connection.
func (b *Bucket) Get(ctx context.Context, name string) (*Object, error) {
	o, err := b.getFrom(ctx, name, 0)
	if err != nil {
		return nil, err
	}
	o.ReadCloser = &download{ReadCloser: o.ReadCloser, ctx: ctx, bucket: b, name: name, etag: o.ETag, size: o.Size}
	return o, nil
}

func (b *Bucket) getFrom(ctx context.Context, name string, offset int64) (o *Object, err error) {
	in := &s3.GetObjectInput{Bucket: &b.name, Key: b.key(name)}
	if offset > 0 {
		in.Range = new(fmt.Sprintf("bytes=%d-", offset))
	}
	err = b.request(ctx, opRead, name, func(c *s3.Client) error {
		out, err := c.GetObject(ctx, in)
		if err != nil {
			return err
		}
		if offset > 0 && !strings.HasPrefix(aws.ToString(out.ContentRange), fmt.Sprintf("bytes %d-", offset)) {
			_ = out.Body.Close() // the reply is discarded
			return errors.New("the download has broken off, and the store does not resume it at the requested range")
		}
		o = &Object{ReadCloser: out.Body, ETag: unquote(out.ETag), Size: -1}
		if out.ContentLength != nil {
			o.Size = *out.ContentLength
		}
		return nil
	})
	return o, err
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
		if attempt == maxAttempts { // not wrapped, because io.ErrUnexpectedEOF would pass for a truncated object
			return 0, d.bucket.toPathError(opRead, d.name, fmt.Errorf("the download breaks off: %v", err))
		}
		if err := d.resume(); err != nil {
			return 0, err
		}
	}
	return 0, io.EOF
}

// resume requests the rest of the object. It compares ETags itself, because stores disagree on the form of If-Match.
func (d *download) resume() error {
	rest, err := d.bucket.getFrom(d.ctx, d.name, d.offset)
	if err != nil {
		return err
	}
	_ = d.ReadCloser.Close() // the connection is already broken, so ignore the error
	d.ReadCloser = rest.ReadCloser
	if rest.ETag != d.etag {
		return d.bucket.toPathError(opRead, d.name, ErrPreconditionFailed)
	}
	return nil
}

// checksum returns the MD5 with which the store verifies an upload. Buckets with Object Lock require it.
func checksum(content []byte) *string {
	sum := md5.Sum(content)
	return new(base64.StdEncoding.EncodeToString(sum[:]))
}

// putOnce uploads an object in one request, which has the given conditions.
func (b *Bucket) putOnce(ctx context.Context, name string, content []byte, in s3.PutObjectInput) (etag string, err error) {
	in.Bucket = &b.name
	in.Key = b.key(name)
	in.ContentMD5 = checksum(content)
	err = b.request(ctx, opWrite, name, func(c *s3.Client) error {
		for attempt := 1; ; attempt++ {
			in.Body = bytes.NewReader(content)
			out, err := c.PutObject(ctx, &in)
			if err == nil {
				etag = unquote(out.ETag)
			}
			isContended := statusOf(err) == http.StatusConflict || statusOf(err) == http.StatusTooManyRequests
			if !isContended || attempt == maxAttempts {
				return err
			}
			b.awaitWriteSpacing(ctx)
		}
	})
	return etag, err
}

// Put uploads an object atomically. An error from the reader is returned unchanged. Put keeps one part in memory.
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
		_, err := b.putOnce(ctx, name, part.Bytes(), s3.PutObjectInput{})
		return err
	}
	var upload *s3.CreateMultipartUploadOutput
	err := b.request(ctx, opWrite, name, func(c *s3.Client) (err error) {
		upload, err = c.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{Bucket: &b.name, Key: b.key(name)})
		return err
	})
	if err != nil {
		return err
	}
	var done types.CompletedMultipartUpload
	for err == nil && part.Len() > 0 {
		err = b.request(ctx, opWrite, name, func(c *s3.Client) error {
			number := int32(len(done.Parts) + 1)
			out, err := c.UploadPart(ctx, &s3.UploadPartInput{Bucket: &b.name, Key: b.key(name), UploadId: upload.UploadId,
				PartNumber: &number, Body: bytes.NewReader(part.Bytes()), ContentMD5: checksum(part.Bytes())})
			if err == nil {
				done.Parts = append(done.Parts, types.CompletedPart{PartNumber: &number, ETag: out.ETag})
			}
			return err
		})
		if err == nil {
			err = next()
		}
	}
	if err == nil {
		err = b.request(ctx, opWrite, name, func(c *s3.Client) error {
			_, err := c.CompleteMultipartUpload(ctx, &s3.CompleteMultipartUploadInput{Bucket: &b.name, Key: b.key(name),
				UploadId: upload.UploadId, MultipartUpload: &done})
			return err
		})
	}
	if err != nil {
		_ = b.abortUpload(ctx, name, upload.UploadId) // if the abort fails, a later AbortUploads cleans up
	}
	return err
}

// List calls visit for the objects whose names begin with prefix, until it returns false.
func (b *Bucket) List(ctx context.Context, prefix string, visit func(name string, size int64) bool) error {
	return b.request(ctx, opList, prefix, func(c *s3.Client) error {
		in := &s3.ListObjectsV2Input{Bucket: &b.name, Prefix: b.key(prefix)}
		for {
			page, err := c.ListObjectsV2(ctx, in)
			if err != nil {
				return err
			}
			for _, o := range page.Contents {
				key := aws.ToString(o.Key)
				isDirectory := strings.HasSuffix(key, "/") // S3 web consoles create such placeholders
				if !isDirectory && !visit(strings.TrimPrefix(key, b.prefix), aws.ToInt64(o.Size)) {
					return nil
				}
			}
			if !*page.IsTruncated {
				return nil
			}
			if *page.NextContinuationToken == aws.ToString(in.ContinuationToken) {
				return errors.New("the store repeats a page of its listing")
			}
			in.ContinuationToken = page.NextContinuationToken
		}
	})
}

// Remove deletes an object, if it exists.
func (b *Bucket) Remove(ctx context.Context, name string) error {
	return b.request(ctx, opRemove, name, func(c *s3.Client) error {
		_, err := c.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &b.name, Key: b.key(name)})
		if code, _ := codeOf(err); code == "NoSuchKey" {
			return nil
		}
		return err
	})
}

// AbortUploads aborts the incomplete multipart uploads that killed writers have left. The callback selects them by
// object name.
func (b *Bucket) AbortUploads(ctx context.Context, abandoned func(name string) bool) error {
	var found *s3.ListMultipartUploadsOutput // one page of results; the next call handles any further uploads
	err := b.request(ctx, opListUploads, "", func(c *s3.Client) (err error) {
		found, err = c.ListMultipartUploads(ctx, &s3.ListMultipartUploadsInput{Bucket: &b.name, Prefix: &b.prefix})
		return err
	})
	if err != nil {
		return err
	}
	for _, u := range found.Uploads {
		if name := strings.TrimPrefix(aws.ToString(u.Key), b.prefix); err == nil && abandoned(name) {
			err = b.abortUpload(ctx, name, u.UploadId)
		}
	}
	return err
}

func (b *Bucket) abortUpload(ctx context.Context, name string, id *string) error {
	return b.request(ctx, opAbortUploads, name, func(c *s3.Client) error {
		_, err := c.AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{Bucket: &b.name, Key: b.key(name), UploadId: id})
		if code, _ := codeOf(err); code == "NoSuchUpload" {
			return nil
		}
		return err
	})
}

package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"time"

	"troupe/cmd/troupe/internal/data/backup/s3"
)

// probeFile is the object with which a writer checks that the store enforces conditional writes.
const probeFile = "conditional-writes.probe"

// objectStore is the part of s3.Bucket that a backup uses.
type objectStore interface {
	fmt.Stringer
	Get(ctx context.Context, name string) (*s3.Object, error)
	Put(ctx context.Context, name string, from io.Reader) error
	CompareAndSwap(ctx context.Context, name string, content []byte, etag string) (string, error)
	CheckConditionalWrites(ctx context.Context, name string) error
	List(ctx context.Context, prefix string, visit func(name string, size int64) bool) error
	Remove(ctx context.Context, name string) error
	AbortUploads(ctx context.Context, abandoned func(name string) bool) error
}

// bucketClient is what the timelines in one bucket share.
type bucketClient struct {
	objects objectStore
	ctx     context.Context
	probed  bool
	// lastPublishedAt is when the current backup last wrote a manifest. Its next write keeps s3.WriteSpacing.
	lastPublishedAt time.Time
}

// bucketStorage implements storage on an S3 bucket. There is no lock: concurrent writers are serialized by a conditional write
// of the manifest.
type bucketStorage struct {
	*bucketClient
	prefix string // "" or the timeline's directory with a slash
	// sizes caches one listing of the snapshots and logs, made after the manifest was last read; nil if there is none.
	sizes map[string]int64
}

func (b *bucketStorage) String() string {
	return strings.TrimSuffix(b.objects.String()+"/"+b.prefix, "/")
}

func (b *bucketStorage) exclusive() bool { return false }

func (b *bucketStorage) lock() (func(), error) { return func() {}, nil }

func (b *bucketStorage) sub(name string) storage {
	return &bucketStorage{bucketClient: b.bucketClient, prefix: b.prefix + name + "/"}
}

func (b *bucketStorage) laterTimelines() ([]int, error) {
	var names []string
	prefix := b.prefix + timelinesDir + "/"
	err := b.objects.List(b.ctx, prefix, func(name string, _ int64) bool {
		number, _, _ := strings.Cut(strings.TrimPrefix(name, prefix), "/")
		names = append(names, number)
		return true
	})
	return timelineNumbers(names), err
}

// checkOnlyTimeline lists the whole location. Unlike the listing of timelinesDir, that cannot rightly be empty.
func (b *bucketStorage) checkOnlyTimeline() error {
	var isListed bool
	var later []string
	err := b.objects.List(b.ctx, b.prefix, func(name string, _ int64) bool {
		isListed = true
		if rest, found := strings.CutPrefix(name, b.prefix+timelinesDir+"/"); found {
			if number, file, _ := strings.Cut(rest, "/"); file == manifestFile {
				later = append(later, number)
			}
		}
		return true
	})
	if err == nil && (!isListed || len(timelineNumbers(later)) > 0) {
		return b.errIncompleteListing("")
	}
	return err
}

func (b *bucketStorage) errIncompleteListing(name string) error {
	return &fs.PathError{Op: "list", Path: strings.TrimSuffix(b.String()+"/"+name, "/"), Err: s3.ErrIncompleteListing}
}

// prepareWriting checks, once, that the object store enforces conditional writes, on which concurrent writers rely.
func (b *bucketStorage) prepareWriting() error {
	b.lastPublishedAt = time.Time{}
	if b.probed {
		return nil
	}
	err := b.objects.CheckConditionalWrites(b.ctx, probeFile)
	b.probed = err == nil
	return err
}

// awaitWriteSpacing waits until the manifest may be written again.
func (b *bucketStorage) awaitWriteSpacing() {
	if wait := s3.WriteSpacing - time.Since(b.lastPublishedAt); wait > 0 {
		select {
		case <-b.ctx.Done():
		case <-time.After(wait):
		}
	}
}

func (b *bucketStorage) manifest() (content []byte, version string, err error) {
	b.awaitWriteSpacing() // waiting after the read would only give other writers time to publish
	b.sizes = nil
	return b.download(manifestFile)
}

func (b *bucketStorage) manifestCopy() ([]byte, error) {
	content, _, err := b.download(manifestCopyFile)
	return content, err
}

func (b *bucketStorage) download(name string) (content []byte, version string, err error) {
	for range 3 {
		var o *s3.Object
		o, err = b.objects.Get(b.ctx, b.prefix+name)
		if err != nil {
			return nil, "", err
		}
		content, err = readManifestText(b.String()+"/"+name, o, o.Size)
		version, err = o.ETag, errors.Join(err, o.Close())
		if !errors.Is(err, s3.ErrPreconditionFailed) { // retry if replaced mid-download
			break
		}
	}
	if err == nil && !json.Valid(content) {
		err = b.checkReceived(name, int64(len(content)))
	}
	return content, version, err
}

// checkReceived compares a download with a listing, because a proxy can cut or compress a body, and adjust its length. It
// does not use the cached listing, since a merge reads while it uploads.
func (b *bucketStorage) checkReceived(name string, bytes int64) error {
	isWhole := false
	err := b.objects.List(b.ctx, b.prefix+strings.TrimSuffix(name, path.Base(name)), func(listed string, size int64) bool {
		isWhole = listed == b.prefix+name && size == bytes
		return listed != b.prefix+name
	})
	if err == nil && !isWhole {
		return &fs.PathError{Op: "read", Path: b.String() + "/" + name, Err: fmt.Errorf("the store has sent %d bytes, but lists no such size", bytes)}
	}
	return err
}

func (b *bucketStorage) publish(content []byte, version string) (string, error) {
	b.awaitWriteSpacing()
	next, err := b.objects.CompareAndSwap(b.ctx, b.prefix+manifestFile, content, version)
	if err != nil {
		// The write may have succeeded although its response was lost.
		switch now, current, unread := b.download(manifestFile); {
		case unread == nil && bytes.Equal(now, content):
			next = current
		case unread == nil && current != version, version != "" && errors.Is(unread, fs.ErrNotExist):
			return "", errConflict
		default:
			return "", err
		}
	}
	b.lastPublishedAt = time.Now()
	return next, nil
}

func (b *bucketStorage) putManifestCopy(content []byte) error {
	return b.objects.Put(b.ctx, b.prefix+manifestCopyFile, bytes.NewReader(content))
}

func (b *bucketStorage) removeManifest() error {
	if err := b.remove(manifestCopyFile); err != nil {
		return err
	}
	return b.remove(manifestFile)
}

func (b *bucketStorage) open(name string) (io.ReadCloser, error) {
	o, err := b.objects.Get(b.ctx, b.prefix+name)
	if err != nil {
		return nil, err
	}
	return o, nil
}

func (b *bucketStorage) listing() (map[string]int64, error) {
	if b.sizes != nil {
		return b.sizes, nil
	}
	sizes := make(map[string]int64)
	add := func(name string, size int64) bool {
		sizes[strings.TrimPrefix(name, b.prefix)] = size
		return true
	}
	for _, dir := range []string{snapshotDir, logDir} {
		if err := b.objects.List(b.ctx, b.prefix+dir+"/", add); err != nil {
			return nil, err
		}
	}
	b.sizes = sizes
	return sizes, nil
}

func (b *bucketStorage) size(name string) (int64, error) {
	sizes, err := b.listing()
	size, found := sizes[name]
	if err != nil || found {
		return size, err
	}
	o, err := b.objects.Get(b.ctx, b.prefix+name) // only this request's NoSuchKey proves that the object is missing
	if err != nil {
		return 0, err
	}
	return 0, errors.Join(b.errIncompleteListing(name), o.Close())
}

func (b *bucketStorage) put(name string, from io.Reader) error {
	b.sizes = nil
	return b.objects.Put(b.ctx, b.prefix+name, from)
}

func (b *bucketStorage) list(prefix string) (names []string, err error) {
	sizes, err := b.listing()
	for name := range sizes {
		if strings.HasPrefix(name, prefix) {
			names = append(names, name)
		}
	}
	return names, err
}

func (b *bucketStorage) remove(name string) error {
	delete(b.sizes, name)
	return b.objects.Remove(b.ctx, b.prefix+name)
}

func (b *bucketStorage) abortUploads(abandoned func(name string) bool) error {
	return b.objects.AbortUploads(b.ctx, func(name string) bool {
		name, inTimeline := strings.CutPrefix(name, b.prefix)
		return inTimeline && isBackupFile(name) && abandoned(name)
	})
}

// isStoreUnreachable reports whether an error is a failed request to an object store, which says nothing about the files.
func isStoreUnreachable(dir storage, err error) bool {
	_, failed := errors.AsType[*fs.PathError](err)
	return failed && !dir.exclusive()
}

// checkFree checks that a new backup may be created below the prefix, which must be empty except for uploads of
// unfinished first backups.
func (b *bucketStorage) checkFree() error {
	other, isListed := "", false
	err := b.objects.List(b.ctx, b.prefix, func(name string, _ int64) bool {
		isListed = true
		if name != probeFile && !(isBackupFile(name) && generationOf(name) == 1) {
			other = name
		}
		return other == ""
	})
	if err == nil && !isListed { // the probe is there, unless somebody has emptied the location since
		b.probed = false
		return b.errIncompleteListing(probeFile)
	}
	if err != nil || other == "" {
		return err
	}
	if _, _, err := b.manifest(); !errors.Is(err, fs.ErrNotExist) {
		return errors.Join(errConflict, err)
	}
	return fmt.Errorf("refusing to write to %s: it is not a backup (it has no %s) and contains other objects, such as %q; use a new prefix",
		b, manifestFile, other)
}

package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"strings"
	"time"

	"troupe/cmd/troupe/backup/s3"
)

// probeFile is the object with which a writer checks that the store enforces conditional writes.
const probeFile = "conditional-writes.probe"

// bucket implements storage on an S3 bucket. There is no lock: concurrent writers are serialized by a conditional write
// of the manifest.
type bucket struct {
	*s3.Bucket
	ctx    context.Context
	probed bool
	// sizes caches one listing of the snapshots and logs, made after the manifest was last read; nil if there is none.
	sizes map[string]int64
}

func (b *bucket) exclusive() bool { return false }

func (b *bucket) manifest() (content []byte, version string, err error) {
	b.sizes = nil
	for range 3 {
		var body io.ReadCloser
		if body, version, err = b.Get(b.ctx, manifestFile); err != nil {
			break
		}
		content, err = io.ReadAll(body)
		if err = errors.Join(err, body.Close()); !errors.Is(err, s3.ErrPreconditionFailed) { // retry if replaced mid-download
			break
		}
	}
	return content, version, err
}

func (b *bucket) publish(content []byte, version string) (string, error) {
	next, err := b.CompareAndSwap(b.ctx, manifestFile, content, version)
	if err == nil {
		return next, nil
	}
	// The write may have succeeded although its answer was lost.
	switch now, current, unread := b.manifest(); {
	case unread == nil && bytes.Equal(now, content):
		return current, nil
	case unread == nil && current != version:
		return "", errConflict
	}
	return "", err
}

// probe checks, once, that the object store enforces conditional writes, on which concurrent writers rely.
func (b *bucket) probe() error {
	if b.probed {
		return nil
	}
	err := b.CheckConditionalWrites(b.ctx, probeFile)
	b.probed = err == nil
	return err
}

func (b *bucket) open(name string) (io.ReadCloser, error) {
	body, _, err := b.Get(b.ctx, name)
	return body, err
}

func (b *bucket) listing() (map[string]int64, error) {
	if b.sizes != nil {
		return b.sizes, nil
	}
	sizes := make(map[string]int64)
	for _, dir := range []string{snapshotDir, logDir} {
		if err := b.List(b.ctx, dir+"/", func(name string, size int64) bool { sizes[name] = size; return true }); err != nil {
			return nil, err
		}
	}
	b.sizes = sizes
	return sizes, nil
}

func (b *bucket) size(name string) (int64, error) {
	sizes, err := b.listing()
	size, found := sizes[name]
	if err == nil && !found {
		err = fs.ErrNotExist
	}
	return size, err
}

func (b *bucket) put(name string, from io.Reader) error {
	b.sizes = nil
	return b.Put(b.ctx, name, from)
}

func (b *bucket) list(prefix string) (names []string, err error) {
	sizes, err := b.listing()
	for name := range sizes {
		if strings.HasPrefix(name, prefix) {
			names = append(names, name)
		}
	}
	return names, err
}

func (b *bucket) remove(name string) error {
	delete(b.sizes, name)
	return b.Remove(b.ctx, name)
}

// unreachable reports whether an error is a failed request to an object store, which says nothing about the files.
func unreachable(dir storage, err error) bool {
	_, failed := errors.AsType[*fs.PathError](err)
	return failed && !dir.exclusive()
}

// checkFree checks that a new backup may be created below the prefix, which must be empty except for uploads of
// unfinished first backups.
func (b *bucket) checkFree() error {
	other := ""
	err := b.List(b.ctx, "", func(name string, _ int64) bool {
		if name != probeFile && !(isBackupFile(name) && generationOf(name) == 1) {
			other = name
		}
		return other == ""
	})
	if err != nil || other == "" {
		return err
	}
	if _, _, err := b.manifest(); err == nil {
		return errConflict
	}
	return fmt.Errorf("refusing to write to %s: it is not a backup (it has no %s) and contains other objects, such as %q; use a new prefix", b, manifestFile, other)
}

// update adds to the backup in a bucket, or begins one. If another writer is faster, it starts again from that writer's manifest.
func (t *run) update(ctx context.Context, b *bucket) (err error) {
	const maxAttempts, maxSnapshots = 10, 3
	if err := b.probe(); err != nil {
		return err
	}
	for whole, attempt := t.ForceSnapshot, 1; ; attempt++ {
		t.ForceSnapshot, t.done, t.snapshotTxn, t.uploads, t.publishing = whole, Result{}, nil, nil, false
		if err = t.attempt(ctx, b); err != nil && !t.publishing {
			for _, name := range t.uploads {
				_ = b.remove(name) // if this fails, the next successful backup removes the file
			}
		}
		if !errors.Is(err, errConflict) || attempt == maxAttempts || t.done.CopiedSnapshot && attempt >= maxSnapshots {
			break
		}
		t.close() // reconnect and sync with the leader again, since the competing backup may have seen later zxids
		select {
		case <-ctx.Done():
			return err
		case <-time.After(rand.N(time.Duration(attempt) * 100 * time.Millisecond)):
		}
	}
	if err == nil && (t.done.CopiedSnapshot || t.done.MergedLogs > 0) {
		abandoned := func(name string) bool { return isBackupFile(name) && generationOf(name) <= t.m.Generation }
		t.done.CleanupErr = errors.Join(t.done.CleanupErr, b.AbortUploads(ctx, abandoned))
	}
	return err
}

func (t *run) attempt(ctx context.Context, b *bucket) (err error) {
	t.m, err = read(t.dir)
	if errors.Is(err, errNoBackup) {
		t.m = new(Manifest)
		if err = b.checkFree(); err == nil {
			err = t.tryEachServer(ctx, t.copySnapshot)
		}
		if err == nil {
			err = t.publish()
		}
		if err == nil {
			t.compactAndClean()
		}
		return err
	}
	if err != nil {
		return err
	}
	if _, err := b.listing(); err != nil {
		return err
	}
	if t.m.checkSizes(t.dir, t.m.last()) != nil && t.m.superseded(t.dir) {
		return errConflict
	}
	if err := t.advance(ctx); err != nil {
		return err
	}
	t.compactAndClean()
	return nil
}

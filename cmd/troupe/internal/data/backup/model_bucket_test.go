//go:build integration

package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"troupe/cmd/troupe/internal/data/backup/s3"
)

type modelObject struct {
	content  []byte
	etag     string
	uploader *modelEnsemble
}

// modelBucket is an objectStore as one process sees it. Requests take time, and fail before or after they take effect.
// Without a process, requests are instant and reliable, and the caller holds the world's lock.
type modelBucket struct {
	world   *world
	process *process
}

func (b modelBucket) String() string { return "s3://model" }

func (b modelBucket) store() *Store {
	return &Store{storage: &bucketStorage{bucketClient: &bucketClient{objects: b, ctx: context.Background()}}}
}

func (b modelBucket) request(name string, latency time.Duration, do func() error) (err error) {
	if b.process == nil {
		err = do()
	} else if err = b.process.travel(latency); err == nil {
		b.world.mu.Lock()
		err = do()
		b.world.mu.Unlock()
		if lost := b.process.travel(latency / 10); lost != nil {
			err = lost
		}
	}
	if err != nil {
		return &fs.PathError{Op: "request", Path: name, Err: err}
	}
	return nil
}

const usualLatency = 20 * time.Millisecond

func (b modelBucket) Get(_ context.Context, name string) (found *s3.Object, err error) {
	latency := usualLatency
	if strings.Contains(name, logDir) {
		latency = b.world.logDownload
	}
	err = b.request(name, latency, func() error {
		o, exists := b.world.objects[name]
		if !exists {
			return fs.ErrNotExist
		}
		found = &s3.Object{ReadCloser: io.NopCloser(bytes.NewReader(o.content)), ETag: o.etag, Size: int64(len(o.content))}
		return nil
	})
	return found, err
}

func (b modelBucket) write(name string, content []byte) (etag string) {
	b.world.writes++
	o := modelObject{content: content, etag: strconv.Itoa(b.world.writes)}
	if b.process != nil {
		o.uploader = b.process.ensemble
	}
	b.world.objects[name] = o
	return o.etag
}

func (b modelBucket) Put(_ context.Context, name string, from io.Reader) error {
	content, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	latency := usualLatency
	if strings.Contains(name, snapshotDir) {
		latency = b.world.snapshotUpload
	}
	return b.request(name, latency, func() error { b.write(name, content); return nil })
}

func (b modelBucket) CompareAndSwap(_ context.Context, name string, content []byte, etag string) (next string, err error) {
	if b.world.planted == mergeIsNotReserved {
		var m Manifest
		if err := json.Unmarshal(content, &m); err != nil {
			return "", err
		}
		m.Reservations = slices.DeleteFunc(m.Reservations, func(r Reservation) bool { return r.Work == workMerge })
		content, err = json.Marshal(m)
		if err != nil {
			return "", err
		}
	}
	err = b.request(name, usualLatency, func() error {
		if b.world.objects[name].etag != etag {
			return s3.ErrPreconditionFailed
		}
		next = b.write(name, content)
		return nil
	})
	return next, err
}

func (b modelBucket) List(_ context.Context, prefix string, visit func(string, int64) bool) error {
	return b.request(prefix, usualLatency, func() error {
		for _, name := range slices.Sorted(maps.Keys(b.world.objects)) {
			if strings.HasPrefix(name, prefix) && !visit(name, int64(len(b.world.objects[name].content))) {
				break
			}
		}
		return nil
	})
}

func (b modelBucket) Remove(_ context.Context, name string) error {
	return b.request(name, usualLatency, func() error {
		if b.world.planted != garbageIsKept {
			delete(b.world.objects, name)
		}
		return nil
	})
}

func (b modelBucket) CheckConditionalWrites(_ context.Context, name string) error {
	b.world.mu.Lock()
	defer b.world.mu.Unlock()
	b.world.objects[name] = modelObject{}
	return nil
}

func (b modelBucket) AbortUploads(context.Context, func(string) bool) error { return nil }

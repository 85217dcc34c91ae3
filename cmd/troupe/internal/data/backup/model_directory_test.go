//go:build integration

package backup

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"
)

// modelDirectory is a real directory on a shared volume, as one process sees it. Its operations take time and fail as
// those of modelBucket do. Those of a killed process all fail, so it cleans nothing up.
type modelDirectory struct {
	dirStorage
	prefix  string // the path below the backup's directory
	process *process
}

func (d modelDirectory) access(name string, latency time.Duration, do func() error) (err error) {
	lost := modelBucket{d.process.world, d.process}.request(d.path(name), latency, func() error { err = do(); return nil })
	if lost != nil {
		return lost
	}
	return err
}

func (d modelDirectory) sub(name string) storage {
	return modelDirectory{dirStorage(d.path(name)), path.Join(d.prefix, name), d.process}
}

func (d modelDirectory) manifest() (content []byte, version string, err error) {
	err = d.access(manifestFile, usualLatency, func() (err error) { content, version, err = d.dirStorage.manifest(); return err })
	return content, version, err
}

func (d modelDirectory) manifestCopy() (content []byte, err error) {
	err = d.access(manifestCopyFile, usualLatency, func() (err error) { content, err = d.dirStorage.manifestCopy(); return err })
	return content, err
}

func (d modelDirectory) laterTimelines() (numbers []int, err error) {
	if err := d.access(timelinesDir, usualLatency, func() (err error) { numbers, err = d.dirStorage.laterTimelines(); return err }); err != nil {
		return nil, err
	}
	return numbers, nil
}

func (d modelDirectory) list(prefix string) (names []string, err error) {
	if err := d.access(prefix, usualLatency, func() (err error) { names, err = d.dirStorage.list(prefix); return err }); err != nil {
		return nil, err
	}
	return names, nil
}

func (d modelDirectory) publish(content []byte, _ string) (string, error) {
	return "", d.access(manifestFile, usualLatency, func() error { return d.replace(manifestFile, content) })
}

func (d modelDirectory) putManifestCopy(content []byte) error {
	return d.access(manifestCopyFile, usualLatency, func() error { return d.dirStorage.putManifestCopy(content) })
}

func (d modelDirectory) open(name string) (io.ReadCloser, error) {
	var content []byte
	err := d.access(name, usualLatency, func() (err error) { content, err = os.ReadFile(d.path(name)); return err })
	return io.NopCloser(bytes.NewReader(content)), err
}

func (d modelDirectory) put(name string, from io.Reader) error {
	content, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	w, latency := d.process.world, usualLatency
	if strings.Contains(name, snapshotDir) {
		latency = w.snapshotUpload
	}
	return d.access(name, latency, func() error {
		w.objects[path.Join(d.prefix, name)] = modelObject{uploader: d.process.ensemble}
		return d.dirStorage.put(name, bytes.NewReader(content))
	})
}

func (d modelDirectory) remove(name string) error {
	return d.access(name, usualLatency, func() error { return d.dirStorage.remove(name) })
}

func (d modelDirectory) removeManifest() error {
	return d.access(manifestFile, usualLatency, d.dirStorage.removeManifest)
}

// scanDirectory makes the world's objects mirror the files of its directory, if it has one.
func (w *world) scanDirectory() {
	if w.dir == "" {
		return
	}
	found := make(map[string]modelObject)
	err := fs.WalkDir(os.DirFS(w.dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		o, known := w.objects[name]
		if !known { // the first backup creates the directory without a modelDirectory
			o.uploader = w.ensembles[0]
		}
		o.content, err = os.ReadFile(filepath.Join(w.dir, name))
		found[name] = o
		return err
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		w.violate(err, "scanning the directory")
	}
	w.objects = found
}

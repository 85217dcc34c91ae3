package config

import "os"

// Watcher follows the configuration that a running server would have at its next start.
type Watcher struct {
	path  string
	files map[string]os.FileInfo // the files that have had settings, as of the last look; nil for a missing one
}

// NewWatcher returns the watcher of a configuration file.
func NewWatcher(path string) *Watcher {
	return &Watcher{path: path, files: map[string]os.FileInfo{path: nil}}
}

// Changed returns the result of LoadPartial at the first call, and whenever a file has changed since. Otherwise it returns
// nil, as it does for a file that is half written: a reload or a start reports its errors.
func (w *Watcher) Changed() *Config {
	isChanged := false
	for path, before := range w.files {
		now, _ := os.Stat(path) // nil if the file is missing
		isChanged = isChanged || !isSameVersion(before, now)
		w.files[path] = now
	}
	if !isChanged {
		return nil
	}
	p, err := Loader{}.open(w.path, nil)
	if err != nil {
		return nil
	}
	for _, e := range p.entries {
		w.watch(e.file)
	}
	cfg, err := p.finishPartial()
	if err != nil {
		return nil
	}
	return &cfg
}

func (w *Watcher) watch(path string) {
	if _, isWatched := w.files[path]; !isWatched && path != "" {
		w.files[path] = nil
	}
}

func isSameVersion(a, b os.FileInfo) bool {
	if a == nil || b == nil {
		return a == b
	}
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}

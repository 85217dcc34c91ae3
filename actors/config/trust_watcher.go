package config

import "os"

// TrustWatcher reports whether the next start would have trustEmptyServers.
type TrustWatcher struct {
	path  string
	read  os.FileInfo // the file when it was last read
	isSet bool
}

// NewTrustWatcher returns the watcher of a running server's configuration.
func NewTrustWatcher(c *Config) *TrustWatcher {
	return &TrustWatcher{path: c.File, isSet: c.TrustEmpty}
}

// IsSet loads the file again if it has changed. Without a valid file, the last answer stays.
func (w *TrustWatcher) IsSet() bool {
	now, err := os.Stat(w.path)
	if err != nil {
		return w.isSet
	}
	isUnchanged := os.SameFile(now, w.read) && now.Size() == w.read.Size() && now.ModTime().Equal(w.read.ModTime())
	if isUnchanged {
		return w.isSet
	}
	w.read = now
	if next, err := LoadPartial(w.path); err == nil {
		w.isSet = next.TrustEmpty
	}
	return w.isSet
}

package tlsstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"troupe/actors/sys/background"
)

const (
	// reloadCheckInterval is the shortest time between two checks whether the files have changed.
	reloadCheckInterval = time.Second
	// handshakeWait is how long the handshake that triggers such a check waits for it. After that, it uses what is loaded.
	handshakeWait = 100 * time.Millisecond
	// hungAfter is how long a check or a reload may take before it is reported. It exceeds the two handshakes of a reload check.
	hungAfter = 25 * time.Second
)

// errHung marks the error of a reload that has not ended.
var errHung = errors.New("reading the files does not end: is their file system hung?")

// Credentials are key stores and trust stores, loaded and optionally reloaded. They are safe for concurrent use.
type Credentials struct {
	stores     Stores
	purpose    string // see Register
	onReread   func(error)
	check      func(*Credentials) error // see CheckReloads
	autoReload bool                     // Current reads the files again when they have changed

	loaded         atomic.Pointer[loadedState]
	retryRequested atomic.Bool // the next refresh reads files that were refused, even if they have not changed

	// Only refresher accesses the files after Open, and the fields below.
	refresher  *background.Task
	lastReadAt time.Time   // when a reload last read the files
	states     []fileState // size and modification time of the files when they were read
}

// loadedState is the outcome of the reloads so far.
type loadedState struct {
	KeyMaterial
	reloadErr error // why the last reload failed
}

// fileState detects changes of a file.
type fileState struct {
	size     int64
	modified time.Time
}

// Open reads a key store and a trust store. Either may have an empty path, which means that there is none.
func Open(key, trust Store) (*Credentials, error) { return Stores{Key: key, Trust: trust}.Open() }

// Open reads the stores.
func (s Stores) Open() (*Credentials, error) {
	states := s.fileStates()
	material, err := s.read()
	c := fixed(material)
	c.stores, c.states = s, states
	for _, store := range c.stores.all() {
		store.strict = true // only reloads reject a truncated PEM file; at startup its complete blocks are used
	}
	return c, err
}

// fixed returns credentials that have no files.
func fixed(k KeyMaterial) *Credentials {
	c := new(Credentials)
	c.loaded.Store(&loadedState{KeyMaterial: k})
	return c
}

// Register adds the credentials to the server's InUse registry under their purpose, for expiry monitoring and reloads on
// request. If follow is true, they are also reloaded when their files change. If a reload fails, the earlier keys and
// certificates stay in use. onReread is called after each reload, with the error or nil.
func (c *Credentials) Register(purpose string, follow bool, onReread func(error)) {
	c.purpose = purpose
	c.autoReload = follow
	c.onReread = onReread
	c.refresher = background.NewTask(c.refresh)
	if inUse := c.stores.Key.InUse; inUse != nil {
		inUse.add(c)
	}
}

// Current returns the loaded keys and certificates. If automatic reloading is on, it also has changed files read again,
// but waits for that only briefly.
func (c *Credentials) Current() KeyMaterial {
	if c.autoReload {
		c.refresher.RunIfDue(reloadCheckInterval, handshakeWait)
	}
	return c.Loaded()
}

// Loaded returns the loaded keys and certificates, and accesses no file.
func (c *Credentials) Loaded() KeyMaterial { return c.loaded.Load().KeyMaterial }

// Reload reads the files of registered credentials again, if they have changed or were refused. It waits for the outcome,
// unless the files hang.
func (c *Credentials) Reload() {
	c.retryRequested.Store(true)
	c.refresher.Run(hungAfter)
}

// reloadError returns why the files are not in use, or nil.
func (c *Credentials) reloadError() error {
	if c.refresher.RunningFor() >= hungAfter {
		return c.hungError()
	}
	return c.loaded.Load().reloadErr
}

func (c *Credentials) hungError() error { return fmt.Errorf("%v: %w", c.stores, errHung) }

// refresh reads the files again if they have changed, or if a retry is due. A retry that fails again is not reported to
// onReread, so that the log does not repeat the error every second.
func (c *Credentials) refresh() {
	defer time.AfterFunc(hungAfter, func() { c.onReread(c.hungError()) }).Stop()
	before := c.loaded.Load()
	retry := c.isRetryDue(before.reloadErr)
	states := c.stores.fileStates()
	changed := !slices.Equal(states, c.states)
	if !changed && !retry {
		return
	}
	c.lastReadAt = time.Now()
	c.states = states
	next, err := c.stores.read()
	if err == nil {
		err = c.vet(next)
	}
	if err != nil {
		c.loaded.Store(&loadedState{before.KeyMaterial, err})
	} else {
		c.loaded.Store(&loadedState{KeyMaterial: next})
		c.stores.Key.InUse.recordReload(c.stores.describeChanges(before.KeyMaterial, next))
	}
	if changed || err == nil {
		c.onReread(err)
	}
}

// isRetryDue reports whether files that were refused with an error are read again although they have not changed.
func (c *Credentials) isRetryDue(refusal error) bool {
	requested := c.retryRequested.Swap(false)
	switch {
	case refusal == nil:
		return false
	case requested:
		return true
	case errors.Is(refusal, errRejected):
		return time.Since(c.lastReadAt) >= recheckInterval
	}
	return errors.Is(refusal, fs.ErrPermission) // chmod and chown change neither size nor modification time
}

// fileStates returns the states of the files, and the zero state for one that can't be examined.
func (s Stores) fileStates() (all []fileState) {
	for _, path := range s.Files() {
		var state fileState
		if info, err := os.Stat(path); err == nil {
			state = fileState{info.Size(), info.ModTime()}
		}
		all = append(all, state)
	}
	return all
}

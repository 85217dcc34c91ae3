package ceiling

import (
	"maps"
	"net"
	"slices"
	"sync"

	"troupe/wire"
)

// watches are the data watches of all connections, by path.
type watches struct {
	mu  sync.Mutex
	set map[string]map[net.Conn]bool
}

// add sets a connection's watch.
func (w *watches) add(path string, c net.Conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.set == nil {
		w.set = make(map[string]map[net.Conn]bool)
	}
	if w.set[path] == nil {
		w.set[path] = make(map[net.Conn]bool)
	}
	w.set[path][c] = true
}

// hasAny reports whether any connection has a watch.
func (w *watches) hasAny() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.set) > 0
}

// removeConn removes a connection's watches.
func (w *watches) removeConn(c net.Conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for path, conns := range w.set {
		delete(conns, c)
		if len(conns) == 0 {
			delete(w.set, path)
		}
	}
}

// take removes the watches on a path and returns their connections.
func (w *watches) take(path string) []net.Conn {
	w.mu.Lock()
	defer w.mu.Unlock()
	conns := slices.Collect(maps.Keys(w.set[path]))
	delete(w.set, path)
	return conns
}

// fire fires the watches on a path: it writes a NodeDataChanged event to each watching connection in turn. It ignores
// write errors, since the connection's reading goroutine notices a broken connection.
func (w *watches) fire(path string) {
	conns := w.take(path)
	if len(conns) == 0 {
		return
	}
	var e wire.Encoder
	e.ReplyFrame(&wire.Reply{Xid: wire.XidWatchEvent, Zxid: ^wire.Zxid(0),
		Body: &wire.WatchEvent{Type: wire.EventNodeDataChanged, State: wire.StateSyncConnected, Path: path}})
	for _, c := range conns {
		_, _ = c.Write(e.Bytes())
	}
}

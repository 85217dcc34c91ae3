//go:build !linux

package session

// KeepPoller is a no-op on systems without epoll.
func KeepPoller(bool) {}

// leaveToPoller always returns false on systems without epoll, where each reader keeps its goroutine.
func (r *reader) leaveToPoller() bool { return false }

// end is a no-op on systems without epoll: closing the connection ends the reader.
func (r *reader) end() {}

//go:build !linux

package daemon

// isExiting always returns false, because only Linux exposes this state.
func isExiting(int) bool { return false }

//go:build !linux

package backup

// isMountRoot returns false: without bind mounts, the device tells.
func isMountRoot(string) bool { return false }

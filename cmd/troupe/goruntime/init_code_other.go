//go:build !linux

package goruntime

// unmapInitCode does nothing on this system.
func unmapInitCode() error { return nil }

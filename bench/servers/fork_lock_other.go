//go:build !linux

package servers

// holdForks does nothing: on other systems package net holds the same lock while it opens a socket.
func holdForks() (release func()) { return func() {} }

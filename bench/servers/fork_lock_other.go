//go:build !linux

package servers

// holdForks does nothing: outside Linux, package net already holds syscall.ForkLock while it opens a socket.
func holdForks() (release func()) { return func() {} }

// Package sys is the layer with helpers for the operating system: OS threads, timers, subprocesses and /proc. Sockets that
// never block are in actors/internal/sys.
package sys

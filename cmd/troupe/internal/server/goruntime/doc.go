// Package goruntime tunes the Go runtime of a server process: its garbage collector and its scheduler.
package goruntime

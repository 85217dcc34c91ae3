// Package localensemble runs an ensemble on this machine, for "troupe ensemble": to try
// it out, and for development.
//
// Each server is a process of its own, with a directory server.N for its zoo.cfg,
// data and log. This package writes the zoo.cfg files (files.go), starts the
// processes and stops them (run.go), and reports their roles and their exits (report.go).
// It passes each server a fault socket, through which crash.go makes an actor panic.
// It learns the servers' states from the four-letter word srvr, their logs and their pid files.
package localensemble

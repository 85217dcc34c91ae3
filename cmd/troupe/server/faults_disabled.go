//go:build !faults

package server

import (
	"github.com/rs/zerolog"

	"troupe/actors"
	"troupe/persistence"
)

// faults is a no-op in binaries built without -tags faults; see faults.go.
type faults struct{}

func (faults) open() (real persistence.Options, err error) { return real, nil }

func (faults) serve(*actors.Server, zerolog.Logger) {}

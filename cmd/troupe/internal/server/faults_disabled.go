//go:build !faults

package server

import (
	"fmt"
	"net"

	"troupe/persistence"
)

// listenForFaults returns nil: a released binary can only inherit a fault socket.
func listenForFaults() (net.Listener, error) { return nil, nil }

// harmfulFaults has no faults in binaries built without -tags faults; see faults.go.
type harmfulFaults struct{}

func (harmfulFaults) newStorage() persistence.Options { return persistence.Options{} }

func (harmfulFaults) execute(c *faultCommand) error {
	return fmt.Errorf("unknown fault injection command %q: want panic or delay; the others need a binary built with -tags faults", c.verb)
}

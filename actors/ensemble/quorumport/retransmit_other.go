//go:build !linux

package quorumport

import (
	"net"
	"time"
)

func tuneRetransmission(net.Conn) {}

// RoundTrip returns 0, which stands for an unknown time.
func (*Socket) RoundTrip() time.Duration { return 0 }

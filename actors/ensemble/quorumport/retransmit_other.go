//go:build !linux

package quorumport

import (
	"net"
	"time"
)

func tuneRetransmission(net.Conn) {}

// MaxRetransmitPause returns 0, because only Linux can limit TCP's backoff.
func MaxRetransmitPause() time.Duration { return 0 }

// LimitRetransmitPause does nothing.
func (*Socket) LimitRetransmitPause(bool) {}

// RoundTrip returns 0, which stands for an unknown time.
func (*Socket) RoundTrip() time.Duration { return 0 }

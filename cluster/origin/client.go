package origin

import (
	"time"

	"troupe/wire"
)

// Client is a client for which ClientShowsData holds. It lets an operator tell whether the data are this ensemble's.
type Client struct {
	Address      string
	LastZxidSeen wire.Zxid
	At           time.Time // of its connect request
}

package membership

import "troupe/wire"

// AddressChange says that a member has been found at another address than its listed one.
type AddressChange struct {
	ID         wire.ServerID
	OldAddress string // the listed address; the move is void once that has changed
	ServerLine string // the member's new server.N line, without id and role
}

package membership

import "troupe/wire"

// AddressChange says that a member has been found at another address than its listed one.
type AddressChange struct {
	ID         wire.ServerID
	OldAddress string // the address in the membership; the change is dropped if that differs by now
	ServerLine string // the member's new server.N line, without id and role
}

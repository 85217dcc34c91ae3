package membership

import "troupe/wire"

// AddressChange says that a member has been found at another address than its listed one.
type AddressChange struct {
	ID         wire.ServerID
	OldAddress string // the listed address; the change is dropped if the membership no longer has it
	ServerLine string // the member's new server.N line, without id and role
}

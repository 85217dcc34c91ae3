package membership

import "troupe/wire"

// Move says that a member has been found at another address than its listed one.
type Move struct {
	ID     wire.ServerID
	From   string // the listed address; the move is void once that has changed
	Server string // the member's new server.N line, without id and role
}

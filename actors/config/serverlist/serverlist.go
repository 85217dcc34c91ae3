// Package serverlist names the membership types in config.Config, for programs that embed a server. Troupe itself uses
// package membership.
package serverlist

import "troupe/cluster/membership"

// The types of config.Config's fields and methods.
type (
	Address    = membership.Address
	Membership = membership.Membership
	PeerType   = membership.PeerType
	Rules      = membership.Rules
	Server     = membership.Server
)

// The peer types.
const (
	Participant = membership.Participant
	Observer    = membership.Observer
)

// These functions convert between the types and their text.
var (
	Parse         = membership.Parse
	ParseServer   = membership.ParseServer
	ParseServers  = membership.ParseServers
	FormatServers = membership.FormatServers
	FormatLines   = membership.FormatLines
)

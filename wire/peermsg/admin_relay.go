package peermsg

import "troupe/wire"

// AdminTicket names an admin request that one member holds for another.
type AdminTicket struct {
	Token string        `json:"Token"` // random, and valid once
	From  wire.ServerID `json:"From"`  // the member that holds the request
	To    wire.ServerID `json:"To"`    // the member that is to execute it
}

// AdminRequest is an admin API request that a member relays for a caller whom it has authenticated. The executing
// member authorizes the caller by its own rules.
type AdminRequest struct {
	Method string `json:"Method"`
	URL    string `json:"URL"` // path and query; commands are below /commands, whatever admin.commandURL is
	Body   []byte `json:"Body,omitempty"`

	RemoteAddr       string    `json:"RemoteAddr"`
	IDs              []wire.ID `json:"IDs"`
	Authenticated    bool      `json:"Authenticated,omitempty"`
	UnverifiedDigest string    `json:"UnverifiedDigest,omitempty"`
	// Channel names what the caller's connection proves besides its identities.
	Channel string `json:"Channel,omitempty"`
	// HasAuthorization reports that the caller sent an Authorization header. Its content is never relayed.
	HasAuthorization bool `json:"HasAuthorization,omitempty"`
}

// AdminResponse is the response to an AdminRequest. On the wire, Length bytes of body follow the NodeInfo that has it.
type AdminResponse struct {
	Status      int    `json:"Status"`
	ContentType string `json:"ContentType,omitempty"`
	RetryAfter  string `json:"RetryAfter,omitempty"`
	Length      int    `json:"Length"`
	Body        []byte `json:"-"`
}

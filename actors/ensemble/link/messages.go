package link

import "troupe/wire/peermsg"

// Accepts, from the link's owner. Messages for the peer go to the sender, as role.Send.
type (
	// Disconnect breaks the link, after which the servers shake hands again.
	Disconnect struct{ Reason string }
	// Goodbye tells the peer that this server is shutting down. OnDown is called on both servers at once. After that the
	// link sends nothing, and starts no handshake.
	Goodbye struct{}
)

// Accepts, from the network's goroutines: messages about the streams.
type (
	// connected reports that the stream to the peer is open.
	connected struct{}
	// disconnected reports that this stream has ended, or could not be opened.
	disconnected struct{ why error }
	// gotHello is a received Hello. Its stream waits for the verdict, where nil accepts it.
	gotHello struct {
		in      *inbound
		hello   peermsg.Hello
		verdict chan error
	}
	// claimed reports that a stream from an unlisted address claims to be the peer's. id is the nonce in its Hello. See
	// verify_source_address.go.
	claimed struct{ id uint64 }
	// gotHeartbeat is a heartbeat that has arrived.
	gotHeartbeat struct {
		in      *inbound
		payload []byte
	}
	// broken reports that a stream cannot be read any further, or that the link with this nonce cannot send.
	broken struct {
		in   *inbound
		link uint64
		why  error
	}
	// closed reports that a stream from the peer has ended.
	closed struct {
		in  *inbound
		why error
	}
)

// Accepts, from other servers: what the actor quorum gets.
type (
	// frame is a received frame, whose sender is its stream. It aliases the buffer of the message that it came in.
	frame []byte
)

// Messages that the link sends to itself.
type (
	tick struct{}
	// redial starts the next attempt to connect. It is ignored if its number is out of date, because a
	// later attempt has been planned meanwhile.
	redial struct{ number uint64 }
)

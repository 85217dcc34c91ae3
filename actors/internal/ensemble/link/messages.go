package link

import (
	"troupe/cluster/silence"
	"troupe/wire/peermsg"
)

// Accepts these messages from the actor that owns the link. Messages for the other server bypass the link actor: see
// Network.Sender.
type (
	// Disconnect takes the link down. The two servers then reconnect and repeat the handshake.
	Disconnect struct{ Reason string }
	// Goodbye tells the peer that this server is shutting down. OnDown is called on both servers at once. After that the
	// link sends nothing, and starts no handshake.
	Goodbye struct{}
)

// Accepts these reports about the streams from the network's goroutines.
type (
	// streamOpened reports that the stream to the peer is open.
	streamOpened struct{}
	// streamEnded reports that the outbound stream has ended, or could not be opened.
	streamEnded struct{ cause error }
	// helloReceived carries a handshake message from the peer. The stream that received it blocks until the link sends a
	// verdict: nil to accept the peer, or an error to reject it.
	helloReceived struct {
		in      *inboundStream
		hello   peermsg.Hello
		verdict chan error
	}
	// identityClaimed reports that a stream from an address outside the membership claims to come from the peer. id is the
	// nonce in that stream's Hello. See verify_source_address.go.
	identityClaimed struct{ id uint64 }
	// gotHeartbeat carries a heartbeat from the peer, and the stream on which it arrived.
	gotHeartbeat struct {
		in        *inboundStream
		heartbeat silence.Heartbeat
	}
	// directionFailed reports that one direction of the link has failed. It identifies either the inbound stream that could not
	// be read, or the nonce of the outbound direction that could not send.
	directionFailed struct {
		in    *inboundStream
		nonce uint64
		cause error
	}
	// claimChecked is the result of checkClaim for the link with a nonce.
	claimChecked struct {
		nonce      uint64
		isAnswered bool
	}
	// reconnected is the result of reconnect for the link with a nonce.
	reconnected struct {
		nonce uint64
		err   error
	}
	// bandwidthProbed reports how this server does in a probe that the peer has sent or requested.
	bandwidthProbed struct{ passed bool }
	// inboundClosed reports that a stream from the peer has ended.
	inboundClosed struct {
		in    *inboundStream
		cause error
	}
)

// Accepts these messages from other servers. They go to the receiver actor that all links share.
type (
	// frame is a frame received from a peer. It aliases the buffer of the batch that carried it, and the
	// message's sender is the inbound stream.
	frame []byte
	// chunk is a piece of an announced message: see large_messages.go. Its sender is the inbound stream too.
	chunk []byte
)

// Messages that the link sends to itself.
type (
	tick struct{}
	// redial starts the next connection attempt after a backoff. It is ignored if its number shows that a later attempt
	// has been scheduled since.
	redial struct{ attempt uint64 }
)

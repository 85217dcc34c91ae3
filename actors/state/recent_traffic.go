package state

import (
	"encoding/json"
	"sync"
	"time"

	"troupe/wire"
)

// RecentTraffic carries the latest points of the members' charts between the console and the periodic queries. Those have a
// connection open anyway, whereas a relayed admin request takes two new ones, each with a TLS handshake.
type RecentTraffic struct {
	mu    sync.Mutex
	own   func() json.RawMessage
	peers map[wire.ServerID]PeerTraffic
}

// PeerTraffic is the points in a member's answer.
type PeerTraffic struct {
	Points     json.RawMessage
	ReceivedAt time.Time
}

// SetOwn sets the source of this server's points.
func (t *RecentTraffic) SetOwn(points func() json.RawMessage) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.own = points
}

// Own returns this server's points, or nil before SetOwn.
func (t *RecentTraffic) Own() json.RawMessage {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.own == nil {
		return nil
	}
	return t.own()
}

// SetPeer replaces a member's last answer.
func (t *RecentTraffic) SetPeer(id wire.ServerID, points json.RawMessage) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.peers == nil {
		t.peers = make(map[wire.ServerID]PeerTraffic)
	}
	t.peers[id] = PeerTraffic{Points: points, ReceivedAt: time.Now()}
}

// TakePeers returns the answers that have arrived since its last call.
func (t *RecentTraffic) TakePeers() map[wire.ServerID]PeerTraffic {
	t.mu.Lock()
	defer t.mu.Unlock()
	peers := t.peers
	t.peers = nil
	return peers
}

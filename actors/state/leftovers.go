package state

import (
	"sync"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// Leftovers says what still ties the members' machines to the Apache ZooKeeper that they have replaced.
type Leftovers struct {
	mu       sync.Mutex
	own      peermsg.Leftovers
	warnings []string
	peers    map[wire.ServerID]peermsg.Leftovers
}

// SetOwn replaces what is known of this machine. Only the summary goes to other servers: the warnings have paths.
func (l *Leftovers) SetOwn(summary peermsg.Leftovers, warnings []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.own = summary
	l.warnings = warnings
}

// Own returns what SetOwn was given.
func (l *Leftovers) Own() (summary peermsg.Leftovers, warnings []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.own, l.warnings
}

// SetPeer records a member's summary. It outlasts the link, because it matters most when that machine boots again.
func (l *Leftovers) SetPeer(id wire.ServerID, summary peermsg.Leftovers) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.peers == nil {
		l.peers = make(map[wire.ServerID]peermsg.Leftovers)
	}
	l.peers[id] = summary
	if summary == (peermsg.Leftovers{}) {
		delete(l.peers, id)
	}
}

// Peer returns a member's last summary.
func (l *Leftovers) Peer(id wire.ServerID) peermsg.Leftovers {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.peers[id]
}

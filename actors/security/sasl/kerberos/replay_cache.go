package kerberos

import (
	"crypto/sha256"
	"sync"
	"time"
)

// replayCache remembers Kerberos authenticators for at least as long as their timestamps are accepted, against replay
// attacks.
type replayCache struct {
	mu       sync.Mutex
	old, new map[[32]byte]bool // hashes of authenticators, in two generations
	since    time.Time         // when the current generation began
}

// seenBefore reports whether an authenticator was seen before, and records it.
func (r *replayCache) seenBefore(proof []byte, now time.Time) bool {
	key := sha256.Sum256(proof)
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.since) > 2*maxSkew {
		r.old, r.new, r.since = r.new, map[[32]byte]bool{}, now
	}
	if r.old[key] || r.new[key] {
		return true
	}
	r.new[key] = true
	return false
}

package actors

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"troupe/actors/config"
	"troupe/actors/ensemble/peerrpc"
	"troupe/actors/internal/ensemble/link"
	"troupe/actors/internal/security/blind"
	"troupe/cluster/health"
	"troupe/wire"
)

const (
	// compareEvery is how often a server compares its credentials with those of each connected peer.
	compareEvery = 15 * time.Second
	// Each answer lets the caller test one guess of all passwords together, so the answers within compareEvery are limited.
	// The limit for one address leaves room for an ensemble on one machine.
	maxAnswersPerAddress = 32
	maxAskingAddresses   = 1024
)

// credentialComparer notices peers with other users, super users, grants or trusted CAs than this server's.
type credentialComparer struct {
	config  *config.Config
	network *link.Network

	mu       sync.Mutex
	prepared map[string]preparedCredentials // by kind
	answered map[netip.Addr]int             // since the last round began
	results  health.CredentialComparisons
}

type preparedCredentials struct {
	secret string
	value  blind.Value
}

// startCredentialComparer answers the peers' comparisons, and runs its own until done is closed.
func startCredentialComparer(cfg *config.Config, network *link.Network, done <-chan struct{}) *credentialComparer {
	c := &credentialComparer{config: cfg, network: network, prepared: map[string]preparedCredentials{}, answered: map[netip.Addr]int{}}
	network.Requests().Handle(func(h *peerrpc.Handlers) { h.Credentials = c.answer })
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer cancel()
		tick := time.NewTicker(compareEvery)
		defer tick.Stop()
		for {
			select {
			case <-done:
				return
			case <-tick.C:
				c.beginRound(ctx)
			}
		}
	}()
	return c
}

// beginRound does not wait for the peers, whose time to answer is limited by the network.
func (c *credentialComparer) beginRound(ctx context.Context) {
	c.mu.Lock()
	clear(c.answered)
	c.mu.Unlock()
	own := c.values()
	for _, peer := range c.network.PeerHellos() {
		go c.compare(ctx, time.Now(), peer.Server, own)
	}
}

// values returns the credentials in use, by kind.
func (c *credentialComparer) values() map[string]blind.Value {
	secrets := c.config.ComparableCredentials()
	c.mu.Lock()
	defer c.mu.Unlock()
	all := make(map[string]blind.Value)
	for kind, secret := range secrets {
		if last, ok := c.prepared[kind]; !ok || last.secret != secret {
			c.prepared[kind] = preparedCredentials{secret, blind.NewValue(secret)}
		}
		all[kind] = c.prepared[kind].value
	}
	return all
}

// compare records nothing about a kind for which it gets no valid answer. The peer's link reports why a peer is unreachable.
func (c *credentialComparer) compare(ctx context.Context, now time.Time, peer wire.ServerID, own map[string]blind.Value) {
	questions, messages := make(map[string]blind.Question), make(map[string][]byte)
	for kind, value := range own {
		if q, err := value.Ask(); err == nil {
			questions[kind] = q
			messages[kind] = q.Message
		}
	}
	answers, err := c.network.Requests().Credentials(ctx, peer, messages)
	if err != nil {
		return
	}
	for kind, q := range questions {
		if equal, err := q.Equal(answers[kind]); err == nil {
			c.mu.Lock()
			c.results.Record(now, peer, kind, equal)
			c.mu.Unlock()
		}
	}
}

// answer is peerrpc.Handlers.Credentials.
func (c *credentialComparer) answer(caller netip.Addr, questions map[string][]byte) map[string][]byte {
	if !c.admit(caller) {
		return nil
	}
	answers := make(map[string][]byte)
	for kind, value := range c.values() {
		if answer, err := value.Answer(questions[kind]); err == nil {
			answers[kind] = answer
		}
	}
	return answers
}

func (c *credentialComparer) admit(caller netip.Addr) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.answered[caller] >= maxAnswersPerAddress || len(c.answered) >= maxAskingAddresses {
		return false
	}
	c.answered[caller]++
	return true
}

func (c *credentialComparer) differences(now time.Time) []health.CredentialDifference {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.results.Differences(now, c.config.MyID)
}

// CredentialDifferences returns the kinds of credentials in which peers have differed from this server for some minutes.
func (s *Server) CredentialDifferences() []health.CredentialDifference {
	if c := s.current().credentials; c != nil {
		return c.differences(time.Now())
	}
	return nil
}

// PeerGrants reports for each connected peer whether it enforces grants.
func (s *Server) PeerGrants() map[wire.ServerID]bool {
	enforces := make(map[wire.ServerID]bool)
	if c := s.current().credentials; c != nil {
		for _, peer := range c.network.PeerHellos() {
			enforces[peer.Server] = config.PeerEnforcesGrants(peer.SharedSettings)
		}
	}
	return enforces
}

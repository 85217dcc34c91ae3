package apache

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/wire/ctxtime"
	"troupe/wire/peermsg"
)

// In an in-place migration, each machine runs an old and a new server with the same id. The old one has moved to a
// loopback port, so only the new one beside it can see it, and reports it to the others.

// Preparation is what 'troupe takeover --prepare' has recorded for the server.
type Preparation struct {
	ClientAddrs []string `json:"client_addresses"` // where the old server has served clients
	ClosedPort  int      `json:"closed_port"`      // its client port on loopback
	ClosedIsTLS bool     `json:"closed_port_is_tls"`
}

// PreparationFile returns the path of the record for a zoo.cfg. It is not in dataDir, because root acts on the paths in it.
func PreparationFile(configPath string) string { return configPath + ".takeover" }

// ClosedAddress returns the old server's client address during the migration.
func (p *Preparation) ClosedAddress() string {
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(p.ClosedPort))
}

// Inspect returns the progress of this machine, whose new server has the configuration c.
func (p *Preparation) Inspect(ctx context.Context, c *config.Config) peermsg.InPlaceProgress {
	isMissing := func(address string) bool { return !slices.Contains(ListenAddresses(c), address) }
	progress := peermsg.InPlaceProgress{HasClientPorts: !slices.ContainsFunc(p.ClientAddrs, isMissing)}
	if old := AskServer(ctx, c, p.ClosedAddress(), p.ClosedIsTLS); !old.IsTroupe {
		progress.OldServerMode = old.Mode
	}
	return progress
}

// ListenAddresses returns the addresses at which a server listens for clients.
func ListenAddresses(c *config.Config) []string {
	secure := clientAddresses(membership.HostOrWildcard(c.Secure.Address), c.Secure.Port)
	if c.Secure.Only {
		return secure
	}
	return append(clientAddresses(membership.HostOrWildcard(c.ClientAddress), c.ClientPort), secure...)
}

// loadPreparation returns nil unless the server migrates in place.
func loadPreparation(o MigrationOptions) *Preparation {
	if o.Config.File == "" || len(o.Config.Follow) == 0 {
		return nil
	}
	var p Preparation
	found, err := readJSONFile(PreparationFile(o.Config.File), &p)
	if err != nil {
		o.Log.Error().Str("code", "takeover_preparation_unreadable").Err(err).
			Msg("cannot read the record of 'troupe takeover --prepare', so --cutover will be refused; repeat that command, and restart this server")
	}
	if !found || err != nil {
		return nil
	}
	return &p
}

// oldServerPollInterval is no shorter, because the old server logs each poll.
const oldServerPollInterval = time.Second

// watchOldServer keeps the progress of this machine current, until ctx ends.
func (m *Migration) watchOldServer(ctx context.Context) {
	for m.preparation != nil {
		progress := m.preparation.Inspect(ctx, m.config)
		m.update(func(p *peermsg.Migration) { p.InPlace = progress })
		if ctxtime.Sleep(ctx, oldServerPollInterval) != nil {
			return
		}
	}
}

// awaitsItsTurn reports whether a peer's silence is normal: in place, the new servers start one at a time.
func (m *Migration) awaitsItsTurn(p Peer) bool { return m.preparation != nil && p.IsDown() }

// inPlaceObstacles returns why it is not proven that no old server has clients. machines has the answers of all new
// servers. ZooKeeper 3.4 does not reveal its membership, but the new servers' lines are copies of it.
func inPlaceObstacles(old oldMembership, machines []Peer) (obstacles []string) {
	for _, s := range old.servers {
		if !slices.ContainsFunc(machines, func(p Peer) bool { return p.Line.ID == s.ID }) {
			obstacles = append(obstacles, fmt.Sprintf("the old server %d at %s has no new server beside it, and may still accept clients: "+
				"remove it from the old ensemble, or close its client ports and use --closed", s.ID, s.Host))
		}
	}
	for _, p := range machines {
		switch {
		case p.Err != nil:
			obstacles = append(obstacles, fmt.Sprintf("the old server %d may still accept clients: ask --dry-run for the next step", p.Line.ID))
		case !p.InPlace.HasClientPorts:
			obstacles = append(obstacles, fmt.Sprintf("the new server %d is not known to have the old server's client ports: "+
				"start it with the zoo.cfg that 'troupe takeover --prepare' writes, or use --closed", p.Line.ID))
		case p.InPlace.OldServerMode == "":
			obstacles = append(obstacles, fmt.Sprintf("the old server %d does not serve at its loopback port: wait for it, or restart it", p.Line.ID))
		}
	}
	return obstacles
}

// curatorWarning returns a warning if the old ensemble tells clients to use addresses that no new server has, or "".
func curatorWarning(old oldMembership, c *config.Config) string {
	for _, s := range old.servers {
		isTakenOver := func(n membership.Server) bool {
			return membership.SameHost(n.Host, s.Host) && n.ClientPort == s.ClientPort
		}
		if s.ClientPort != 0 && !slices.ContainsFunc(c.Servers, isTakenOver) {
			return "the old server.N lines publish client ports, so a Curator client that reaches an old server replaces its connection string " +
				"with the old addresses, and loses its service when they close: give Curator clients only the new addresses"
		}
	}
	return ""
}

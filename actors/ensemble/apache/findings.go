package apache

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/reason"
	"troupe/actors/state"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/ctxtime"
)

// Whatever can stop or harm the cutover is a finding. 'troupe status' shows them as soon as the server follows the old
// leader. What stands only in the way of a reconfiguration is reported to whoever asks for one: by default, ZooKeeper
// allows none.

// findings are sentences with a cause and a remedy.
type findings struct {
	obstacles        []string // prevent any cutover
	reconfigObstacle string   // prevents a cutover by reconfiguration
	risks            []string // prevent nothing, but may harm clients
}

// probedSchemes are the ACL schemes for which an old server may lack a provider.
var probedSchemes = []string{"digest", "sasl", "x509"}

// providerSettings are the lines in an old server's zoo.cfg that enable an ACL scheme.
var providerSettings = map[string]string{
	"digest": "DigestAuthenticationProvider.enabled=true",
	"sasl":   "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
	"x509":   "authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider",
}

// X509Advice says how to keep x509 ACLs working while the old client ports are closed.
var X509Advice = "ZooKeeper drops its x509 provider with its TLS client port, so add " + providerSettings["x509"] +
	" to the old servers when you close their client ports for 'troupe takeover --closed'"

// supportsScheme reports whether this server's clients can authenticate with a scheme.
func supportsScheme(c *config.Config, scheme string) bool {
	switch scheme {
	case "world", "ip":
		return true
	case "digest":
		return !c.Secure.Login.NoDigest
	case "sasl":
		return c.Secure.Login.SASL()
	case "x509":
		return c.Secure.TLSEnabled()
	}
	return false
}

// InspectTree finds what the replicated tree needs, and this server's configuration lacks. It must run before the tree
// has an actor.
func (e *OldEnsemble) InspectTree(t *znode.Tree) {
	seen := make(map[*[]wire.ACL]bool)
	var schemes []string
	hasTTL := false
	for _, z := range t.All() {
		hasTTL = hasTTL || z.Kind == wire.TTL
		if seen[z.ACL] {
			continue
		}
		seen[z.ACL] = true
		for _, a := range *z.ACL {
			if !slices.Contains(schemes, a.ID.Scheme) {
				schemes = append(schemes, a.ID.Scheme)
			}
		}
	}
	slices.Sort(schemes)
	e.expectSchemes(schemes...)
	for _, scheme := range schemes {
		switch {
		case supportsScheme(e.config, scheme), e.config.SkipACL:
		case slices.Contains(probedSchemes, scheme):
			e.treeRisks = append(e.treeRisks, fmt.Sprintf("the tree has %s ACLs, but no client can authenticate to this server with that scheme: "+
				"copy the old servers' authentication and TLS settings", scheme))
		default:
			e.treeRisks = append(e.treeRisks, fmt.Sprintf("the tree has ACLs of the custom scheme %.40q, which match no client of this server: "+
				"replace them before you move their clients", scheme))
		}
	}
	if hasTTL && !e.config.ExtendedTypes {
		e.treeRisks = append(e.treeRisks, "the tree has TTL znodes, but this server does not support them: set extendedTypesEnabled=true")
	}
}

// findings returns this server's own findings, without those about the other new servers.
func (f *Follower) findings() findings {
	e := f.o.OldEnsemble
	old := e.oldMembership()
	all := findings{reconfigObstacle: f.reconfigObstacle(old), risks: slices.Clone(e.treeRisks)}
	if _, differs := e.digestChecker.result(); differs.Zxid != 0 {
		all.obstacles = append(all.obstacles, fmt.Sprintf("after zxid %v this server's tree differs from the old ensemble's. %s", differs.Zxid,
			cmp.Or(differs.CharsetAdvice(), "See its log")))
	}
	if slices.ContainsFunc(old.servers, func(s membership.Server) bool { return isReservedID(s.ID, e.config) }) {
		all.obstacles = append(all.obstacles, fmt.Sprintf("an old server has one of the ids from %d on that a live migration uses: migrate offline", firstReservedID))
	}
	if admission := e.admission(); admission.Finding != "" && !admission.LacksAuth {
		all.risks = append(all.risks, admission.Finding)
	}
	if voters := len(old.voters()); voters > len(e.servers) {
		all.risks = append(all.risks, fmt.Sprintf("the old ensemble has %d voters, but 'follow' lists only %d: "+
			"list all of them, or this server may not find the next leader", voters, len(e.servers)))
	}
	for _, scheme := range f.learner.Capabilities().MissingSchemes {
		if supportsScheme(e.config, scheme) && slices.Contains(e.expectSchemes(), scheme) {
			all.risks = append(all.risks, fmt.Sprintf("the old leader has no %s provider, so writes that depend on that scheme fail until the cutover: "+
				"restart the old servers with %s", scheme, providerSettings[scheme]))
		}
	}
	if f.sawLocalSession {
		all.risks = append(all.risks, "clients of the old servers use local sessions, which expire when such a client moves to another server")
	}
	if f.unreachableElectionPort != "" {
		all.risks = append(all.risks, f.unreachableElectionPort)
	}
	return all
}

// reconfigObstacle returns why the old leader would refuse the cutover's reconfiguration, or "".
func (f *Follower) reconfigObstacle(old oldMembership) string {
	code := f.learner.Capabilities().ReconfigErr
	switch {
	case code != wire.OK:
		return reconfigRefusal(code)
	case len(f.o.OldEnsemble.config.Servers) == 0:
		return "a reconfiguration needs a server.N line for this server in its zoo.cfg"
	case old.err != nil:
		return old.err.Error() + ": use 'troupe takeover --closed'"
	case slices.ContainsFunc(old.servers, func(s membership.Server) bool { return s.ID >= firstServerID }):
		return fmt.Sprintf("an old server has an id of %d or more: use 'troupe takeover --closed'", firstServerID)
	case len(old.servers) == 0:
		return "the old ensemble's membership is not known"
	}
	return ""
}

// reconfigRefusal explains the error with which the old leader refuses a reconfiguration.
func reconfigRefusal(code wire.ErrorCode) string {
	switch code {
	case wire.Unimplemented:
		return "the old ensemble cannot be reconfigured, because it runs ZooKeeper 3.4: use 'troupe takeover --closed'"
	case wire.ReconfigDisabled:
		return "the old ensemble cannot be reconfigured: set reconfigEnabled=true on its servers with a rolling restart, or use 'troupe takeover --closed'"
	case wire.BadArguments:
		return "the old ensemble rejects the new membership; a takeover by a single server requires standaloneEnabled=false on the old servers"
	case wire.NewConfigNoQuorum:
		return "too few servers of the new ensemble follow the old ensemble to form a quorum: " +
			"start the other new servers, wait until they have caught up, and try again"
	}
	return fmt.Sprintf("the old ensemble refuses to be reconfigured: %v", code)
}

// notes returns what an operator needs for the steps after the first dry run.
func (f *Follower) notes(all findings) []string {
	e := f.o.OldEnsemble
	var notes []string
	if f.leaderConn != nil {
		notes = append(notes, "The old leader is "+f.leaderConn.address)
	}
	if unchecked := e.admission().unchecked; unchecked != "" {
		notes = append(notes, unchecked)
	}
	hasX509 := supportsScheme(e.config, "x509") && !slices.Contains(f.learner.Capabilities().MissingSchemes, "x509")
	if hasX509 && all.reconfigObstacle != "" {
		notes = append(notes, X509Advice)
	}
	return notes
}

// peerObstacleDelay is how long another new server must stand in the way before 'troupe status' says so. After each
// election of the old ensemble, its last answer is out of date for up to maxPeerPollInterval.
const peerObstacleDelay = 2 * maxPeerPollInterval

// publishFindings updates the warnings of 'troupe status'. elapsed is the time since the last heartbeat, or 0.
func (f *Follower) publishFindings(elapsed time.Duration) {
	e := f.o.OldEnsemble
	all := f.findings()
	_, differs := e.digestChecker.result()
	e.setDigestMismatch(differs.Zxid != 0)
	own := e.Progress()
	var ofPeers []string
	for _, p := range e.knownPeers() {
		if why := p.obstacle(own); why != "" && !e.awaitsItsTurn(p) {
			ofPeers = append(ofPeers, why)
		}
	}
	f.peerObstacleFor += elapsed
	if len(ofPeers) == 0 || !f.serving {
		f.peerObstacleFor = 0
	}
	if f.peerObstacleFor < peerObstacleDelay {
		ofPeers = nil
	}
	e.setWarnings(slices.Concat(all.obstacles, ofPeers, all.risks), e.dialer.weakness())
}

// setWarnings replaces the findings, and the description of a connection that is weaker than configured.
func (m *Migration) setWarnings(findings []string, weakness string) {
	var found, weaker health.Reason
	if len(findings) > 0 {
		found = reason.TakeoverAtRisk.New(strings.Join(findings, ". "))
	}
	if weakness != "" {
		weaker = reason.TakeoverWeakerSecurity.New(weakness)
	}
	m.state.Warnings.Set(state.MigrationKey, found)
	m.state.Warnings.Set(state.MigrationSecurityKey, weaker)
}

// electionPortRetryInterval is the time between two attempts to reach an election port. An old server logs each.
const electionPortRetryInterval = 10 * time.Second

// checkElectionPorts reports the first election port that cannot be reached, again and again until it reports "" or ctx
// ends.
func checkElectionPorts(ctx context.Context, addresses []string, report func(finding string)) {
	for len(addresses) > 0 {
		conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", addresses[0])
		switch {
		case err == nil:
			_ = conn.Close() // nothing was sent
			addresses = addresses[1:]
			continue
		case ctx.Err() != nil:
			return
		}
		report(fmt.Sprintf("an old server's election port cannot be reached (%v), so the old ensemble may stay without a leader "+
			"if its leader fails during 'troupe takeover --reconfigure': start that server, or open the port", err))
		if ctxtime.Sleep(ctx, electionPortRetryInterval) != nil {
			return
		}
	}
	report("")
}

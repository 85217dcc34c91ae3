package config

// Sessions has the settings for local sessions, which only one server knows.
type Sessions struct {
	// LocalSessions makes new sessions local ones.
	LocalSessions bool
	// UpgradeSessions makes a local session global when it creates an ephemeral. Otherwise the request is refused.
	UpgradeSessions bool
}

// UsesLocalSessions reports whether new sessions are local. They never are on a standalone server, nor during a
// migration from Apache ZooKeeper, whose leader must know every session.
func (c Config) UsesLocalSessions() bool {
	return c.LocalSessions && c.Ensemble() && len(c.Follow) == 0
}

func sessionKeys(c *Config) []Key {
	return []Key{
		supportedKey("localSessionsEnabled", "false",
			"whether sessions are local: known only to the client's server, and not replicated. A standalone server ignores this key",
			boolRule(&c.LocalSessions)),
		supportedKey("localSessionsUpgradingEnabled", "false",
			"whether a local session becomes global when it creates an ephemeral znode; with false, the create request fails",
			boolRule(&c.UpgradeSessions)),
		supportedKey(linearizableKey, "false",
			"whether reads on this server are linearizable: a read sees every write that was acknowledged before the read was sent. "+
				"Each read then waits for a round trip to a quorum", boolRule(&c.LinearizableReads)),
	}
}

const linearizableKey = "linearizableReads"

// checkLinearizableReads refuses a configuration that enables both linearizable reads and read-only mode.
func (p *parser) checkLinearizableReads() {
	if p.cfg.LinearizableReads && p.cfg.ReadOnlyMode {
		p.invalidValue(p.entries[linearizableKey], "readonlymode.enabled serves reads without a quorum, and these may be stale: disable one of the two")
	}
}

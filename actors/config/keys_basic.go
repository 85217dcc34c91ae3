package config

import (
	"maps"
	"math"
	"slices"
	"strings"
	"time"
)

// maxTick is the longest tick for which 20 ticks, the default for the longest session timeout, fit into
// the protocol's 32 bits of milliseconds.
const maxTick = math.MaxInt32 / 20

func basicKeys(c *Config) []Key {
	return []Key{
		supportedKey("dataDir", "", "the directory of the snapshot and the myid file", directoryRule(&c.DataDir)),
		supportedKey("dataLogDir", "", "the directory of the transaction log, if it is not dataDir", directoryRule(&c.DataLogDir)),
		supportedKey("datadir.autocreate", "true",
			"whether missing data directories are created at startup; "+
				"set it to false so that the server does not start empty when its data volume is not mounted",
			boolRule(&c.DataDirAutocreate)),
		supportedKey("clientPort", "", "the port for client connections without TLS, usually 2181", intRule(&c.ClientPort, 0, 65535, "a port")),
		supportedKey("clientPortAddress", "", "the address on which the client port listens; by default all interfaces",
			address(&c.ClientAddress)),
		supportedKey("clientTcpKeepAlive", "false", "whether client connections use TCP keepalive", boolRule(&c.TCPKeepAlive)),
		supportedKey("tickTime", "3000", "the length of a tick in milliseconds, the unit of initLimit, syncLimit and the default session timeouts",
			millisRule(&c.TickTime, 1, maxTick, "the length of a tick")),
		supportedKey("minSessionTimeout", "-1", "the minimum session timeout, in milliseconds; -1 means 2 × tickTime",
			sessionTimeout(&c.MinSessionTimeout)),
		supportedKey("maxSessionTimeout", "-1", "the maximum session timeout, in milliseconds; -1 means 20 × tickTime",
			sessionTimeout(&c.MaxSessionTimeout)),
		supportedKey(fourLetterWordsKey, strings.Join(slices.Sorted(maps.Keys(defaultWords())), ","),
			"the enabled four-letter words, comma-separated, or * for all; srvr is always enabled", fourLetterWords),
	}
}

func limitKeys(c *Config) []Key {
	const connections, requests = "a number of connections", "a number of requests"
	return []Key{
		supportedKey("maxClientCnxns", "60", "the maximum number of client connections from one IP address to this server; 0 for no limit",
			limitRule(&c.MaxClientCnxns, connections)),
		supportedKey("maxCnxns", "0", "the maximum total number of client connections to this server; 0 for no limit", limitRule(&c.MaxCnxns, connections)),
		{Name: "clientPortListenBacklog", Default: "-1", KeySupport: Ignored, Description: systemBacklog, rule: listenBacklog},
		supportedKey("nio.sessionlessCnxnTimeout", "10000",
			"how long a new connection may take to establish a session before the server closes it, in milliseconds",
			millisRule(&c.SessionlessTimeout, 1, math.MaxInt32, "a time")),
		supportedKey("globalOutstandingLimit", "1000",
			"the maximum number of outstanding requests on this server; the limit applies to reads and to writes separately",
			intRule(&c.GlobalOutstandingLimit, 1, math.MaxInt32, requests)),
		supportedKey("jute.maxbuffer", "1048575", "the maximum size of a request, in bytes",
			intRule(&c.JuteMaxBuffer, 1, math.MaxInt32, "a size in bytes")),
	}
}

func treeKeys(c *Config) []Key {
	const most = math.MaxInt32
	return []Key{
		supportedKey("extendedTypesEnabled", "true", "whether TTL znodes are enabled", boolRule(&c.ExtendedTypes)),
		supportedKey("enforceQuota", "false", "whether a write that exceeds a hard quota is refused; with false, it is only logged", boolRule(&c.EnforceQuota)),
		supportedKey("znode.container.checkIntervalMs", "60000",
			"the interval between checks for empty container znodes and expired TTL znodes, in milliseconds",
			millisRule(&c.ContainerCheckInterval, 1, most, "a time")),
		supportedKey("znode.container.maxPerMinute", "10000", "the maximum number of container znodes deleted per minute",
			intRule(&c.ContainerMaxPerMinute, 1, most, "a number of nodes")),
		supportedKey("znode.container.maxNeverUsedIntervalMs", "300000",
			"how long a container znode that has never had a child is kept before it is deleted, in milliseconds; 0 keeps it forever. "+
				"Time before Troupe's first start on the data does not count",
			millisRule(&c.ContainerMaxNeverUsedInterval, 0, most, "a time")),
	}
}

func accessKeys(c *Config) []Key {
	return append(append(authKeys(c), auditKeys(c)...),
		supportedKey("sessionPasswords", "random",
			"how session passwords are generated: random or zookeeper. With zookeeper, "+
				"they are derived from the session id as in Apache ZooKeeper, so that sessions survive a rollback to ZooKeeper", sessionPasswords),
		supportedKey("skipACL", "no", "yes disables all ACL checks", boolRule(&c.SkipACL)),
		supportedKey("ensembleAuthName", "",
			"the names of this ensemble, comma-separated; a client that gives a different name with the authentication scheme `ensemble` is rejected",
			ensembleAuthName),
		supportedKey("DigestAuthenticationProvider.enabled", "true", "whether the digest authentication scheme is enabled",
			func(p *parser, e entry) { c.Secure.Login.NoDigest = isFalse(p, e) }),
		supportedKey("DigestAuthenticationProvider.superDigest",
			"", "the superuser's credentials for the digest scheme, as `super:HASH`, where HASH is the base64-encoded hash of `super:PASSWORD`",
			func(_ *parser, e entry) { c.SuperDigest = e.value }).requires(needDigest),
		supportedKey("DigestAuthenticationProvider.digestAlg",
			SHA1, "the hash algorithm for passwords of the digest scheme: "+SHA1+", "+SHA256+" or "+SHA3256, parseDigestAlg))
}

func diskKeys(c *Config) []Key {
	return []Key{
		supportedKey("forceSync", "yes", "whether writes are fsynced before they are acknowledged; with no, a power failure can lose acknowledged writes",
			boolRule(&c.ForceSync)),
		supportedKey("snapCount", "", "the number of transactions between checkpoints, which update the snapshot on disk; by default, their cost decides",
			intRule(&c.SnapCount, 2, math.MaxInt32, "a number of log records")),
		supportedKey("autoRepair.enabled", "true",
			"whether a server repairs corrupt data files automatically: from its memory, from the files that it can still read, or from a healthy quorum. "+
				"With false, a running server only reports the damage, and a starting one exits", boolRule(&c.AutoRepair)),
		supportedKey("scrub.interval", "3600000",
			"the interval in milliseconds between background scrubs, which verify all checksums on disk; 0 disables them",
			millisRule(&c.ScrubInterval, 0, math.MaxInt32, "a time")),
		{Name: "autopurge.snapRetainCount", Default: "3", KeySupport: Ignored,
			Description: "Troupe keeps only one snapshot, which is updated in place", rule: snapRetainCount},
		{Name: "autopurge.purgeInterval", KeySupport: Ignored, Description: "old transaction logs are always purged automatically", rule: purgeInterval},
	}
}

// sessionTimeout returns a rule for a session timeout. As in Apache ZooKeeper, -1 selects the default, which derives
// from tickTime.
func sessionTimeout(field *time.Duration) rule {
	return func(p *parser, e entry) {
		if e.value == "-1" {
			return
		}
		millisRule(field, 1, math.MaxInt32, "a session timeout")(p, e)
	}
}

const systemBacklog = "the operating system's limit applies to the listen backlog (net.core.somaxconn)"

func listenBacklog(p *parser, e entry) {
	intRule(&p.cfg.ClientPortListenBacklog, -1, math.MaxInt32, "a number of connections")(p, e)
	if p.cfg.ClientPortListenBacklog != -1 {
		p.warn(e, "ignored: "+systemBacklog)
	}
}

func ensembleAuthName(p *parser, e entry) {
	for name := range strings.SplitSeq(e.value, ",") {
		name = trim(name)
		if name != "" {
			p.cfg.EnsembleAuthNames = append(p.cfg.EnsembleAuthNames, name)
		}
	}
}

// snapRetainCount parses autopurge.snapRetainCount, and raises values below 3 to 3, as Apache ZooKeeper does.
func snapRetainCount(p *parser, e entry) {
	v, ok := p.parseInt(e, math.MinInt32, math.MaxInt32, "a number of snapshots")
	if ok && v < 3 {
		p.warn(e, "the value is too low, and is raised to the minimum of 3 snapshots")
	}
	if ok {
		p.cfg.AutopurgeSnapRetainCount = max(v, 3)
	}
}

// purgeInterval accepts hours, or a number with a unit, as ZooKeeper does since 3.10.
func purgeInterval(p *parser, e entry) {
	every, ok := parseDuration(e.value, time.Hour)
	if !ok {
		p.invalidValue(e, "want a number of hours, or a number with a unit: ms, s, m, h or d")
		return
	}
	if every <= 0 {
		p.warn(e, "purging cannot be disabled: old transaction logs are always purged")
	}
	p.cfg.AutopurgePurgeInterval = max(every, 0)
}

// sessionPasswords parses the key of that name. The value "zookeeper" lets sessions survive a rollback to Apache
// ZooKeeper, at a cost: anybody who knows a session id can then compute its password.
func sessionPasswords(p *parser, e entry) {
	switch strings.ToLower(e.value) {
	case "random":
	case "zookeeper":
		p.cfg.OldPasswords = true
		p.warn(e, "with this setting, as in Apache ZooKeeper, anybody who sees a session id (such as a znode's ephemeralOwner) can hijack the session; "+
			"remove the line once you no longer need to roll back to ZooKeeper")
	default:
		p.invalidValue(e, "want random or zookeeper")
	}
}

package config

import (
	"fmt"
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
		supported("dataDir", "", "the directory of the snapshot and the myid file", directory(&c.DataDir)),
		supported("dataLogDir", "", "the directory of the transaction log, if it is not dataDir", directory(&c.DataLogDir)),
		supported("datadir.autocreate", "true", "whether missing data directories are created; false prevents a start on an unmounted disk",
			boolean(&c.DataDirAutocreate)),
		supported("clientPort", "", "the client port", number(&c.ClientPort, 0, 65535, "a port")),
		supported("clientPortAddress", "", "the address of the client port; by default all interfaces",
			address(&c.ClientAddress)),
		supported("clientTcpKeepAlive", "false", "whether client connections use TCP keepalive", boolean(&c.TCPKeepAlive)),
		supported("tickTime", "3000", "the length of a tick in milliseconds, the unit of initLimit, syncLimit and the default session timeouts", millis(&c.TickTime, 1, maxTick, "the length of a tick")),
		supported("minSessionTimeout", "-1", "the minimum session timeout, in milliseconds; -1 for 2 ticks",
			sessionTimeout(&c.MinSessionTimeout)),
		supported("maxSessionTimeout", "-1", "the maximum session timeout, in milliseconds; -1 for 20 ticks",
			sessionTimeout(&c.MaxSessionTimeout)),
		supported(fourLetterWordsKey, strings.Join(slices.Sorted(maps.Keys(defaultWords())), ","),
			"the four-letter words that are answered, or * for all; srvr is always answered", fourLetterWords),
	}
}

func limitKeys(c *Config) []Key {
	const connections, requests = "a number of connections", "a number of requests"
	return []Key{
		supported("maxClientCnxns", "60", "the maximum number of connections per IP address; 0 for no limit", unlimited(&c.MaxClientCnxns, connections)),
		supported("maxCnxns", "0", "the maximum number of client connections; 0 for no limit", unlimited(&c.MaxCnxns, connections)),
		{Name: "clientPortListenBacklog", Default: "-1", KeySupport: Ignored, Description: systemBacklog, rule: listenBacklog},
		supported("nio.sessionlessCnxnTimeout", "10000", "how long a connection may exist without a session, in milliseconds",
			millis(&c.SessionlessTimeout, 1, math.MaxInt32, "a time")),
		supported("globalOutstandingLimit", "1000", "how many reads, and how many writes, may be in flight on this server",
			number(&c.GlobalOutstandingLimit, 1, math.MaxInt32, requests)),
		supported("jute.maxbuffer", "1048575", "the maximum size of a request, in bytes",
			number(&c.JuteMaxBuffer, 1, math.MaxInt32, "a size in bytes")),
	}
}

func treeKeys(c *Config) []Key {
	const most = math.MaxInt32
	return []Key{
		supported("extendedTypesEnabled", "true", "whether TTL znodes are enabled", boolean(&c.ExtendedTypes)),
		supported("enforceQuota", "false", "whether a write that exceeds a quota is refused, rather than logged", boolean(&c.EnforceQuota)),
		supported("znode.container.checkIntervalMs", "60000", "the interval between checks for empty containers and expired TTL znodes, in milliseconds",
			millis(&c.ContainerCheckInterval, 1, most, "a time")),
		supported("znode.container.maxPerMinute", "10000", "the maximum number of containers removed per minute",
			number(&c.ContainerMaxPerMinute, 1, most, "a number of nodes")),
		supported("znode.container.maxNeverUsedIntervalMs", "300000",
			"the time in milliseconds after which a container that never had a child is removed, counted at the earliest from Troupe's first start on the data; 0 for never",
			millis(&c.ContainerMaxNeverUsedInterval, 0, most, "a time")),
	}
}

func accessKeys(c *Config) []Key {
	return append(append(authKeys(c), auditKeys(c)...),
		supported("sessionPasswords", "random", "how session passwords are made: random, or zookeeper to derive them as Apache ZooKeeper does, so that sessions survive a rollback to it", sessionPasswords),
		supported("skipACL", "no", "yes disables all ACL checks", yesNo(&c.SkipACL, "yes")),
		supported("ensembleAuthName", "", "the names of this ensemble, comma-separated; a client that asks for another name is rejected", ensembleAuthName),
		supported("DigestAuthenticationProvider.enabled", "true", "whether the digest authentication scheme is enabled",
			func(p *parser, e entry) { c.Secure.Login.NoDigest = isFalse(p, e) }),
		supported("DigestAuthenticationProvider.superDigest", "", "the superuser's digest: super: followed by the base64 hash of super:password",
			superDigest).requires(needDigest),
		supported("DigestAuthenticationProvider.digestAlg", SHA1, "the hash of passwords: "+SHA1+", "+SHA256+" or "+SHA3256, digestAlg))
}

func diskKeys(c *Config) []Key {
	return []Key{
		supported("forceSync", "yes", "whether writes are fsynced before they are acknowledged; with no, a power failure can lose acknowledged writes", yesNo(&c.ForceSync, "no")),
		supported("snapCount", "100000", "the number of log records after which a checkpoint is written", number(&c.SnapCount, 2, math.MaxInt32, "a number of log records")),
		supported("autoRepair.enabled", "true", "whether a member with damaged files quarantines them and copies the data from its peers, once a healthy quorum confirms that it does not need them; "+
			"with false, it exits", boolean(&c.AutoRepair)),
		supported("scrub.interval", "3600000", "the interval in milliseconds between background scrubs, which verify all checksums on disk; 0 disables them", millis(&c.ScrubInterval, 0, math.MaxInt32, "a time")),
		{Name: "autopurge.snapRetainCount", Default: "3", KeySupport: Ignored, Description: "there is only one snapshot, which is updated in place", rule: snapRetainCount},
		{Name: "autopurge.purgeInterval", KeySupport: Ignored, Description: "old transaction logs are always purged", rule: purgeInterval},
	}
}

// sessionTimeout returns a rule for a session timeout. As in Apache ZooKeeper, -1 selects the default, which derives
// from tickTime.
func sessionTimeout(field *time.Duration) rule {
	return func(p *parser, e entry) {
		if e.value == "-1" {
			return
		}
		millis(field, 1, math.MaxInt32, "a session timeout")(p, e)
	}
}

// yesNo returns a rule for a boolean key that disables a protection, such as skipACL. Apache ZooKeeper recognizes only
// one exact spelling, given as word. Troupe accepts the other spellings too, with a warning.
func yesNo(field *bool, word string) rule {
	return func(p *parser, e entry) {
		v, ok := p.boolean(e)
		if !ok {
			return
		}
		*field = v
		switch {
		case v != (word == "yes"):
		case e.value != word:
			p.warn(e, fmt.Sprintf("treated as %s; Apache ZooKeeper accepts only that spelling, and would have ignored this value", word))
		default:
			p.warnOfSpelling(e)
		}
	}
}

// warnOfSpelling warns about a key that disables a protection, if it is spelled as a system property, which Apache
// ZooKeeper would ignore in a file.
func (p *parser) warnOfSpelling(e entry) {
	if e.key != e.name && !e.flag && !p.isKeeperFile {
		p.warn(e, "taken as "+e.name+"; Apache ZooKeeper reads only that key from a file, and would have ignored this one")
	}
}

func superDigest(p *parser, e entry) {
	p.cfg.SuperDigest = e.value
	p.warnOfSpelling(e)
}

const systemBacklog = "the operating system's limit applies (net.core.somaxconn)"

func listenBacklog(p *parser, e entry) {
	number(&p.cfg.ClientPortListenBacklog, -1, math.MaxInt32, "a number of connections")(p, e)
	if p.cfg.ClientPortListenBacklog != -1 {
		p.warn(e, "ignored: "+systemBacklog)
	}
}

func ensembleAuthName(p *parser, e entry) {
	for name := range strings.SplitSeq(e.value, ",") {
		if name = trim(name); name != "" {
			p.cfg.EnsembleAuthNames = append(p.cfg.EnsembleAuthNames, name)
		}
	}
}

// snapRetainCount parses autopurge.snapRetainCount, and raises values below 3 to 3, as Apache ZooKeeper does.
func snapRetainCount(p *parser, e entry) {
	v, ok := p.number(e, math.MinInt32, math.MaxInt32, "a number of snapshots")
	if ok && v < 3 {
		p.warn(e, "raised to the minimum of 3")
	}
	if ok {
		p.cfg.AutopurgeSnapRetainCount = max(v, 3)
	}
}

// purgeInterval accepts hours, or a number with a unit, as ZooKeeper does since 3.10.
func purgeInterval(p *parser, e entry) {
	every, ok := duration(e.value, time.Hour)
	if !ok {
		p.bad(e, "want a number of hours, or a number with a unit: ms, s, m, h or d")
		return
	}
	if every <= 0 {
		p.warn(e, "old transaction logs are always purged")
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
		p.warn(e, "anybody who sees a session id, as in an ephemeralOwner, can hijack the session, as with Apache ZooKeeper; remove the line once you no longer need to roll back")
	default:
		p.bad(e, "want random or zookeeper")
	}
}

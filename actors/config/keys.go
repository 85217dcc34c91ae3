package config

import (
	"slices"
	"strings"
)

// KeySupport says whether a key is supported, ignored or refused.
type KeySupport string

// The effects that a key can have.
const (
	Supported KeySupport = "works"
	// Ignored keys cause a warning, unless their value matches Troupe's behaviour.
	Ignored KeySupport = "ignored"
	// Refused keys prevent the start, unless their value matches Troupe's behaviour. Ignoring them would weaken access
	// control or change the quorum.
	Refused KeySupport = "refused"
)

// Key is a key of the zoo.cfg. The parser and the manual use the same list.
type Key struct {
	Name        string // a trailing * matches any suffix
	Default     string // the value without a line in the file; "" if there is none, or if it does not matter
	KeySupport  KeySupport
	Description string // what the key does, or why it has no effect

	rule rule
}

// Keys lists every known key, in the order of the manual. To add a key, add a row to a list in one of the files
// keys_*.go, and a field to Config.
func Keys() []Key {
	c := defaults()
	return keyTable(&c, new(tlsKeys))
}

// keyTable returns the table of all zoo.cfg keys. Each key's rule stores the parsed value in the given Config or TLS
// settings.
func keyTable(c *Config, t *tlsKeys) []Key {
	return slices.Concat(basicKeys(c), serverKeys(), discoveryKeys(c), limitKeys(c), workLimitKeys(c), memoryKeys(c), fairnessKeys(c), treeKeys(c),
		followKeys(c), accessKeys(c), diskKeys(c), adminKeys(c, t), traceKeys(c), keeperKeys(c),
		quorumKeys(c), sessionKeys(c), reconfigKeys(c), quorumTLSKeys(t), secureKeys(t), refusedKeys(), ignoredKeys())
}

// bareProperties are the system properties that Apache ZooKeeper reads without "zookeeper." in front.
var bareProperties = []string{
	"jute.maxbuffer", "readonlymode.enabled", "znode.container.checkIntervalMs", "znode.container.maxPerMinute",
	"znode.container.maxNeverUsedIntervalMs", "follower.nodelay", "leader.nodelay", "leader.closeSocketAsync",
	"learner.closeSocketAsync", "learner.asyncSending", "com.sun.net.ssl.checkRevocation",
}

func systemProperty(name string) string {
	if slices.Contains(bareProperties, name) {
		return name
	}
	return "zookeeper." + name
}

// supportedKey returns a key that works as in Apache ZooKeeper.
func supportedKey(name, initial, about string, r rule) Key {
	return Key{Name: name, Default: initial, KeySupport: Supported, Description: about, rule: r}
}

// keyIndex finds keys by name.
type keyIndex struct {
	exact    map[string]Key
	prefixes []Key // keys whose names end in *, the longest first
}

func newKeyIndex(list []Key) keyIndex {
	x := keyIndex{exact: map[string]Key{}}
	for _, k := range list {
		if strings.HasSuffix(k.Name, "*") {
			x.prefixes = append(x.prefixes, k)
		} else {
			x.exact[k.Name] = k
		}
	}
	slices.SortStableFunc(x.prefixes, func(one, other Key) int { return len(other.Name) - len(one.Name) })
	return x
}

// find returns the key for a name, and whether there is one.
func (x keyIndex) find(name string) (Key, bool) {
	if k, ok := x.exact[name]; ok {
		return k, true
	}
	for _, k := range x.prefixes {
		if strings.HasPrefix(name, strings.TrimSuffix(k.Name, "*")) {
			return k, true
		}
	}
	return Key{}, false
}

package config

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"troupe/actors/config/keeper"
	"troupe/cluster/membership"
	"troupe/wire/properties"
)

// recordKeeperNames records the Keeper key for each zoo.cfg key, so that messages can use the names in the user's file.
func (p *parser) recordKeeperNames() {
	names := keeper.KeeperKeysByZooCfgKey()
	for name, e := range p.entries {
		if _, named := names[name]; !named && e.key != keeper.RaftConfigurationPath && name != "maxClientCnxns" && !isMembership(name) {
			names[name] = e.key
		}
	}
	p.cfg.Keeper.keeperKeyNames = names
}

var (
	// keyInText matches a word in a message that may be a configuration key. It skips quoted words and parts of paths,
	// which are user input.
	keyInText    = regexp.MustCompile(`(^|[ (])([A-Za-z4][A-Za-z0-9]*(?:\.[A-Za-z0-9]+)*)\b([/=]?)`)
	zooCfgPhrase = strings.NewReplacer("server.N lines", "raft_configuration servers", "server.N line", "raft_configuration server",
		"server lines", "raft_configuration servers", "server line", "raft_configuration server", "zoo.cfg", "configuration file")
	serverKey = regexp.MustCompile(`^server\.\d+$`)
)

// WithFileKeyNames rewrites the zoo.cfg keys in a message to their Keeper equivalents, if the server was started from a
// Keeper configuration. A key without an equivalent gets the prefix "troupe.".
func (c Config) WithFileKeyNames(message string) string {
	if !c.Keeper.File {
		return message
	}
	return c.Keeper.renameKeys(zooCfgPhrase.Replace(message))
}

func (k *Keeper) renameKeys(message string) string {
	return keyInText.ReplaceAllStringFunc(message, func(match string) string {
		m := keyInText.FindStringSubmatch(match)
		before, word, after := m[1], m[2], m[3]
		_, known := keysByName().exact[word]
		switch {
		case after == "/":
		case k.keeperKeyNames[word] != "" && (after == "" || keeper.KeeperKeysByZooCfgKey()[word] != ""):
			// rename a key that is followed by a value only if Keeper's key takes the same values
			return before + k.keeperKeyNames[word] + after
		case serverKey.MatchString(word) && after == "":
			return before + strings.Replace(word, ".", " ", 1)
		case known && (strings.Contains(word, ".") || word != strings.ToLower(word)): // leave keys alone that could be ordinary English words
			return before + "troupe." + word + after
		}
		return match
	})
}

// useKeeperNames rewrites all warnings and errors to use the keys and values of the user's Keeper configuration,
// instead of the zoo.cfg keys that they were translated to.
func (p *parser) useKeeperNames() {
	k := &p.cfg.Keeper
	for i := range p.problems {
		m := &p.problems[i]
		for _, e := range p.translated {
			if e.Value != e.KeeperValue && e.KeeperKey == m.Key && e.Line == m.Line && properties.TruncateAndEscape(e.Value) == m.Value {
				m.Value = ""
				if e.KeeperValue != "" {
					m.Value = properties.TruncateAndEscape(e.KeeperValue)
				}
			}
		}
		m.Key, m.Reason = k.renameKeys(m.Key), k.renameKeys(m.Reason)
	}
	for i := range p.warnings {
		if w := &p.warnings[i]; !slices.Contains(p.unknownKeys, w.Key) { // the warning about an unknown key already quotes the user's own key
			w.Key, w.Reason = k.renameKeys(w.Key), k.renameKeys(w.Reason)
		}
	}
}

// KeeperDeniesCommand reports whether the allow list of a Keeper configuration lacks a four-letter word. Keeper applies
// that list to HTTP, too.
func (c Config) KeeperDeniesCommand(word string) bool {
	if !c.Keeper.File {
		return false
	}
	if word != alwaysAnswered || c.Keeper.keeperKeyNames[fourLetterWordsKey] == "troupe."+fourLetterWordsKey {
		return !c.FourLetterWords[word]
	}
	return !slices.ContainsFunc(strings.Split(c.Keeper.AllowList, ","), func(w string) bool { return trim(w) == word || trim(w) == "*" })
}

// StandaloneServerLine returns the server line of a standalone server, for /keeper/config. It returns "" in an
// ensemble, and if there is no line.
func (c Config) StandaloneServerLine() string {
	if c.Ensemble() {
		return ""
	}
	return membership.FormatServers(c.Servers)
}

// keeperConf returns the lines of Keeper's answer to conf, for the settings that have an effect here.
func (c Config) keeperConf() []string {
	lines := []string{fmt.Sprint("server_id=", c.MyID), fmt.Sprint("enable_ipv6=", !c.Keeper.RaftIPv4)}
	if !c.Secure.Only {
		lines = append(lines, fmt.Sprint("tcp_port=", c.ClientPort))
	}
	if c.Secure.Port != 0 {
		lines = append(lines, fmt.Sprint("tcp_port_secure=", c.Secure.Port))
	}
	return append(lines,
		"four_letter_word_allow_list="+strings.Join(strings.Fields(c.Keeper.AllowList), " "),
		fmt.Sprint("min_session_timeout_ms=", c.MinSessionTimeout.Milliseconds()),
		fmt.Sprint("session_timeout_ms=", c.MaxSessionTimeout.Milliseconds()),
		fmt.Sprint("snapshot_distance=", cmp.Or(c.SnapCount, keeperSnapshotDistance)),
		fmt.Sprint("max_request_size=", c.JuteMaxBuffer),
		fmt.Sprint("quorum_reads=", c.LinearizableReads),
		fmt.Sprint("force_sync=", c.ForceSync),
		fmt.Sprint("container_gc_period_ms=", c.ContainerCheckInterval.Milliseconds()),
		fmt.Sprint("container_gc_max_never_used_interval_ms=", c.ContainerMaxNeverUsedInterval.Milliseconds()),
		fmt.Sprint("enable_reconfiguration=", c.Reconfig),
		"log_storage_path="+c.DataLogDir,
		"snapshot_storage_path="+c.DataDir)
}

// keeperSnapshotDistance is ClickHouse Keeper's default, which is reported while the cost of a checkpoint decides.
const keeperSnapshotDistance = 100_000

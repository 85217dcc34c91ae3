package imageconfig

import (
	"cmp"
	"strings"
)

// setting maps environment variables to a zoo.cfg key. The official image's variable, if any, comes first.
type setting struct {
	key             string
	variables       []string
	officialDefault string // the default in ZooKeeper's official image; "" means that no zoo.cfg line is written
	bitnamiDefault  string // the default of Bitnami's image
	noOpValue       string // a value that has no effect, and so is not written
}

// leadingSettings are written before the server.N lines.
var leadingSettings = []setting{
	{key: "tickTime", variables: []string{"ZOO_TICK_TIME"}, officialDefault: "2000", bitnamiDefault: "2000"},
	{key: "initLimit", variables: []string{"ZOO_INIT_LIMIT"}, officialDefault: "5", bitnamiDefault: "10"},
	{key: "syncLimit", variables: []string{"ZOO_SYNC_LIMIT"}, officialDefault: "2", bitnamiDefault: "5"},
	{key: "autopurge.snapRetainCount", variables: []string{"ZOO_AUTOPURGE_SNAPRETAINCOUNT", "ZOO_AUTOPURGE_RETAIN_COUNT"},
		officialDefault: "3", bitnamiDefault: "3"},
	{key: "autopurge.purgeInterval", variables: []string{"ZOO_AUTOPURGE_PURGEINTERVAL", "ZOO_AUTOPURGE_INTERVAL"}, noOpValue: "0"},
	{key: "maxClientCnxns", variables: []string{"ZOO_MAX_CLIENT_CNXNS"}, officialDefault: "60", bitnamiDefault: "60"},
	{key: "standaloneEnabled", variables: []string{"ZOO_STANDALONE_ENABLED"}, officialDefault: "true"},
	// Bitnami's image disables the admin server. 'troupe backup' needs it, so it is enabled here, on loopback only.
	{key: "admin.enableServer", variables: []string{"ZOO_ADMINSERVER_ENABLED", "ZOO_ENABLE_ADMIN_SERVER"}, officialDefault: "true", bitnamiDefault: "true"},
}

// trailingSettings are written after the server.N lines.
var trailingSettings = []setting{
	{key: "4lw.commands.whitelist", variables: []string{"ZOO_4LW_COMMANDS_WHITELIST"}},
	{key: "admin.serverAddress", variables: []string{"ZOO_ADMIN_SERVER_ADDRESS"}, bitnamiDefault: "127.0.0.1"},
	{key: "admin.serverPort", variables: []string{"ZOO_ADMIN_SERVER_PORT_NUMBER"}},
	{key: "admin.superUsersOnly", variables: []string{"ZOO_ADMIN_SUPER_USERS_ONLY"}},
	{key: "maxCnxns", variables: []string{"ZOO_MAX_CNXNS"}},
	{key: "maxSessionTimeout", variables: []string{"ZOO_MAX_SESSION_TIMEOUT"}},
	{key: "preAllocSize", variables: []string{"ZOO_PRE_ALLOC_SIZE"}, noOpValue: "65536"},
	{key: "snapCount", variables: []string{"ZOO_SNAPCOUNT"}},
	{key: "reconfigEnabled", variables: []string{"ZOO_RECONFIG_ENABLED"}},
	{key: "quorumListenOnAllIPs", variables: []string{"ZOO_LISTEN_ALLIPS_ENABLED"}},
	{key: "peerType", variables: []string{"ZOO_PEER_TYPE"}},
	{key: "fips-mode", variables: []string{"ZOO_FIPS_MODE"}},
}

// bitnamiBooleans maps Bitnami's yes and no to zoo.cfg values.
var bitnamiBooleans = map[string]string{"yes": "true", "no": "false"}

// set adds a zoo.cfg line for each setting in list, with the value of its environment variable or the image's default.
func (s *Setup) set(v *variables, list []setting) {
	for _, one := range list {
		if value := s.valueOf(v, one); value != "" && value != one.noOpValue {
			s.line(one.key, value)
		}
	}
}

func (s *Setup) valueOf(v *variables, one setting) string {
	value := v.firstSet(one.variables...)
	if value == "" {
		value = one.officialDefault
		if s.BitnamiLayout {
			value = one.bitnamiDefault
		}
	}
	return cmp.Or(bitnamiBooleans[strings.ToLower(value)], value)
}

// extraKeyPrefix starts the names of variables that set arbitrary zoo.cfg keys.
const extraKeyPrefix = "ZOO_CFG_"

// customKeys adds the user's own keys: ZOO_CFG_name, where _ stands for a dot, the words of ZOO_CFG_EXTRA, and the lines
// of ZOO_CONFIG_LINES, which can express any key and value.
func (s *Setup) customKeys(v *variables, environment []string) {
	for _, pair := range environment {
		name, _, _ := strings.Cut(pair, "=")
		key, is := strings.CutPrefix(name, extraKeyPrefix)
		if !is || key == "EXTRA" || key == "" {
			continue
		}
		s.line(strings.ReplaceAll(key, "_", "."), v.singleLine(name, v.get(name)))
	}
	s.lines = append(s.lines, strings.Fields(v.get(extraKeyPrefix+"EXTRA"))...)
	if lines := v.text("ZOO_CONFIG_LINES"); lines != "" {
		s.lines = append(s.lines, lines)
	}
}

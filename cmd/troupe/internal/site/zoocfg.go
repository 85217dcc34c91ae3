package site

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/properties"
)

const (
	// serverDir is where a server has its files.
	serverDir = "/etc/troupe"
	grantsKey = "authProvider.grants"
)

// zooCfg is what a deployment needs of a zoo.cfg. Package config cannot load the file, which names the servers' paths.
type zooCfg struct {
	values map[string]string
	hosts  []string // in the order of the file
	ids    map[string]wire.ServerID
}

func parseZooCfg(content []byte) (zooCfg, error) {
	c := zooCfg{values: map[string]string{}, ids: map[string]wire.ServerID{}}
	text, err := properties.Decode(content)
	if err != nil {
		return c, err
	}
	var serverKeys []string
	for _, p := range properties.Parse(text.NormalizeSpaces()) {
		key := strings.TrimPrefix(p.Key, "zookeeper.")
		if _, isRepeated := c.values[key]; strings.HasPrefix(key, "server.") && !isRepeated {
			serverKeys = append(serverKeys, key)
		}
		c.values[key] = properties.TrimSpace(p.Value)
	}
	for _, key := range serverKeys {
		if err := c.addServer(key); err != nil {
			return c, fmt.Errorf("%s: %w", key, err)
		}
	}
	if len(c.hosts) == 0 {
		for address := range strings.FieldsSeq(strings.ReplaceAll(c.values["ensemble.servers"], ",", " ")) {
			if host, _, err := net.SplitHostPort(address); err == nil {
				address = host
			}
			c.hosts = append(c.hosts, address)
		}
	}
	return c, nil
}

func (c *zooCfg) addServer(key string) error {
	id, err := membership.ParseID(strings.TrimPrefix(key, "server."))
	if err != nil {
		return err
	}
	server, err := membership.ParseServer(c.values[key])
	if err != nil {
		return err
	}
	if other, isTaken := c.ids[server.Host]; isTaken {
		return fmt.Errorf("server.%d has the host %s too, but a machine has one service", other, server.Host)
	}
	c.hosts = append(c.hosts, server.Host)
	c.ids[server.Host] = id
	return nil
}

func (c zooCfg) dataDir() string { return c.values["dataDir"] }
func (c zooCfg) hasGrants() bool { return c.values[grantsKey] != "" }

func (c zooCfg) superUsers() []string {
	var names []string
	for _, key := range slices.Sorted(maps.Keys(c.values)) {
		if key == "superUser" || strings.HasPrefix(key, "superUser.") {
			names = append(names, c.values[key])
		}
	}
	return names
}

// names reports whether a setting refers to a server's copy of a file.
func (c zooCfg) names(file string) bool {
	return slices.Contains(slices.Collect(maps.Values(c.values)), serverDir+"/"+file)
}

// clientAddresses returns the servers' TLS ports, or none if the file has no such port.
func (c zooCfg) clientAddresses() (all []string) {
	if port := c.values["secureClientPort"]; port != "" {
		for _, host := range c.hosts {
			all = append(all, net.JoinHostPort(host, port))
		}
	}
	return all
}

// changedKeys returns the keys whose values differ between two files.
func (c zooCfg) changedKeys(other zooCfg) (keys []string) {
	all := maps.Clone(c.values)
	maps.Copy(all, other.values)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		mine, isMine := c.values[key]
		if theirs, isTheirs := other.values[key]; mine != theirs || isMine != isTheirs {
			keys = append(keys, key)
		}
	}
	return keys
}

// procedureFor returns the manual's procedure that a change of one of these keys needs, or "" if a restart is enough.
func procedureFor(keys []string) (key, procedure string) {
	for _, key := range keys {
		switch prefix, _, _ := strings.Cut(key, "."); prefix {
		case "dataDir", "dataLogDir":
			return key, "troupe help move the data directory"
		case "server", "group", "weight", "ensemble", "peerType", "dynamicConfigFile", "myid":
			return key, "troupe help membership"
		}
	}
	return "", ""
}

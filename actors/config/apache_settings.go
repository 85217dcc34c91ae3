package config

import (
	"path/filepath"
	"slices"
	"strings"

	"troupe/wire/properties"
)

// ApacheSetting is a line or a JVM flag of an Apache ZooKeeper server.
type ApacheSetting struct {
	Name, Value string // as in Troupe's zoo.cfg, with absolute paths
	IsFlag      bool
	// Support is Ignored also for an unknown key, and for one that Apache ZooKeeper does not read in this place.
	Support KeySupport
}

// fileOnlyKeys are the supported keys that Apache ZooKeeper never takes from a JVM flag, besides those of isFileOnly.
var fileOnlyKeys = []string{"dataDir", "dataLogDir", "clientPort", "clientPortAddress", "secureClientPort", "secureClientPortAddress",
	"tickTime", "initLimit", "syncLimit", "minSessionTimeout", "maxSessionTimeout", "maxClientCnxns", "dynamicConfigFile", "peerType",
	"standaloneEnabled", "reconfigEnabled", "electionAlg", "sslQuorum", "quorumListenOnAllIPs", "localSessionsEnabled",
	"localSessionsUpgradingEnabled"}

func isFileOnly(name string) bool {
	return slices.Contains(fileOnlyKeys, name) || isMembership(name) || strings.HasPrefix(name, exporterPrefix) || strings.HasPrefix(name, "quorum.auth.")
}

// ApacheSettings returns the settings of an Apache ZooKeeper server with these lines, JVM flags and working directory.
// Troupe accepts most keys in both places, but ZooKeeper does not: the line zookeeper.snapCount=5 has no effect there.
func ApacheSettings(lines []properties.Property, flags []string, workingDir string) (all []ApacheSetting) {
	add := func(s ApacheSetting, isRead bool) {
		s.Support = Ignored
		if k, known := keysByName().find(s.Name); known && isRead {
			s.Support = k.KeySupport
			all = slices.DeleteFunc(all, func(earlier ApacheSetting) bool { return earlier.Name == s.Name })
		}
		if s.Name == jaasKey {
			s.Value = jaasFilePath(s.Value)
		}
		if isPathKey(s.Name) && s.Value != "" && !filepath.IsAbs(s.Value) {
			s.Value = filepath.Join(workingDir, s.Value)
		}
		all = append(all, s)
	}
	for _, word := range flags {
		e := jvmFlag{word: word}.entry()
		if _, known := keysByName().find(e.name); e.isServerProperty(known) {
			add(ApacheSetting{Name: e.name, Value: e.value, IsFlag: true}, e.isReadByApache())
		}
	}
	for _, line := range lines { // ZooKeeper makes each other line a property with the prefix "zookeeper.", which replaces a flag
		add(ApacheSetting{Name: line.Key, Value: line.Value}, !isUnprefixed(line.Key))
	}
	return all
}

func isUnprefixed(name string) bool {
	return slices.Contains(bareProperties, name) || strings.HasPrefix(name, "java.security.")
}

func isPathKey(name string) bool {
	isStore := strings.HasSuffix(name, ".location") || strings.HasSuffix(name, ".passwordPath")
	return isStore || slices.Contains([]string{"dataDir", "dataLogDir", "dynamicConfigFile", jaasKey, krbConfKey}, name)
}

// IsSecret reports whether the value must not be shown.
func (s ApacheSetting) IsSecret() bool { return isSecret(s.Name, s.Value) }

// Unset returns those of the settings that neither the zoo.cfg at path nor its JVM flags have.
func (l Loader) Unset(path string, settings []ApacheSetting) ([]ApacheSetting, error) {
	p, err := l.open(path, nil)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(settings), func(s ApacheSetting) bool { return p.entries[s.Name].name != "" }), nil
}

package config

import (
	"slices"

	"troupe/actors/telemetry/version"
	"troupe/wire/peermsg"
)

const (
	autoFinalizeKey = "upgrade.autoFinalize"
	// releaseKey is the setting by which a server tells its peers which release it runs.
	releaseKey = "release"
)

func autoFinalize(p *parser, e entry) {
	if on, ok := p.parseBool(e); ok {
		p.cfg.HoldVersion = !on
	}
}

// PeerHoldsClusterVersion reports whether a peer's shared settings have upgrade.autoFinalize=false, which keeps the cluster
// version from being raised automatically.
func PeerHoldsClusterVersion(theirs []peermsg.Setting) bool {
	return slices.Contains(theirs, peermsg.Setting{Key: autoFinalizeKey, Value: "false"})
}

// ReleaseSetting returns the setting that tells peers which release this server runs.
func ReleaseSetting() peermsg.Setting {
	return peermsg.Setting{Key: releaseKey, Value: version.Release()}
}

// PeerRelease returns the release that a peer has announced, "" if it is too old to announce one.
func PeerRelease(theirs []peermsg.Setting) string {
	if i := slices.IndexFunc(theirs, func(s peermsg.Setting) bool { return s.Key == releaseKey }); i >= 0 {
		return theirs[i].Value
	}
	return ""
}

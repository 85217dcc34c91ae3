package config

import (
	"slices"

	"troupe/actors/telemetry/version"
	"troupe/wire/peermsg"
)

// releaseKey is the setting by which a server tells its peers which release it runs.
const releaseKey = "release"

// ReleaseSetting returns the setting that tells peers which release this server runs.
func ReleaseSetting() peermsg.Setting {
	return peermsg.Setting{Key: releaseKey, Value: version.Release()}
}

// PeerRelease returns the release that a peer has announced, or "".
func PeerRelease(theirs []peermsg.Setting) string {
	if i := slices.IndexFunc(theirs, func(s peermsg.Setting) bool { return s.Key == releaseKey }); i >= 0 {
		return theirs[i].Value
	}
	return ""
}

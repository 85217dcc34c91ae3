package version

import (
	"regexp"
	"runtime/debug"
	"strings"
	"testing"
	"time"
)

func TestBuild_VersionStringIsParseableByClients(t *testing.T) {
	for _, b := range []Build{
		{},
		fromSettings([]debug.BuildSetting{{Key: "vcs.time", Value: "2026-01-31T12:34:56Z"}}),
		fromSettings([]debug.BuildSetting{{Key: "vcs.time", Value: "yesterday"}}),
	} {
		line := "Zookeeper version: " + b.ZooKeeperVersionString()
		if !regexp.MustCompile(`\s\d+\.\d+\.\d+-[^,\s]+, built on \S`).MatchString(line) {
			t.Errorf("version line = %q, want ZooKeeper's format", line)
		}
	}
}

func TestBuild_ReadsRevisionFromBuildSettings(t *testing.T) {
	b := fromSettings([]debug.BuildSetting{
		{Key: "vcs.revision", Value: "0123456789abcdef"},
		{Key: "vcs.time", Value: "2026-01-31T13:34:56+01:00"},
		{Key: "vcs.modified", Value: "true"},
		{Key: "GOOS", Value: "linux"},
		{Key: "-tags", Value: "faults,grpcnotrace,nethttpomithttp2"},
	})
	if want := "3.9.6-troupe." + Number + ", built on 2026-01-31 12:34 UTC"; b.ZooKeeperVersionString() != want {
		t.Errorf("shown as %q, want %q", b.ZooKeeperVersionString(), want)
	}
	if s := b.String(); !strings.Contains(s, "troupe "+Number+" (commit 0123456789ab, modified, tags faults, go") {
		t.Errorf("version = %q, want commit and tags", s)
	}
	if s := (Build{}).String(); !strings.Contains(s, "not built from a checkout") {
		t.Errorf("version = %q, want a note that the commit is unknown", s)
	}
}

// TestBuild_IgnoresRevisionOfImportingModule: when Troupe is built as a dependency, the VCS revision in the build
// information belongs to the importing module.
func TestBuild_IgnoresRevisionOfImportingModule(t *testing.T) {
	others := []debug.BuildSetting{{Key: "vcs.revision", Value: "ffffffffffff"}, {Key: "vcs.time", Value: "2020-02-02T02:02:02Z"}}
	want := Build{Revision: "0123456789ab", Time: time.Date(2026, 1, 31, 12, 34, 56, 0, time.UTC)}
	address := &debug.Module{Path: "git.example.org/troupe.git", Version: "v0.0.0-20260131123456-0123456789ab"}
	for name, c := range map[string]struct {
		info debug.BuildInfo
		want Build
	}{
		"installed by a replace line": {debug.BuildInfo{Main: debug.Module{Path: Module, Version: "v0.0.0", Replace: address}}, want},
		"inside another program": {debug.BuildInfo{Main: debug.Module{Path: "other"},
			Deps: []*debug.Module{{Path: Module, Replace: address}}, Settings: others}, want},
		"after a tag": {debug.BuildInfo{Main: debug.Module{Path: Module, Version: "v0.1.1-0.20260131123456-0123456789ab"}}, want},
		"a tag":       {debug.BuildInfo{Main: debug.Module{Path: Module, Version: "v0.1.0"}}, Build{}},
		"a folder": {debug.BuildInfo{Main: debug.Module{Path: "other"},
			Deps: []*debug.Module{{Path: Module, Replace: &debug.Module{Path: "../troupe"}}}, Settings: others}, Build{}},
	} {
		if got := FromInfo(&c.info); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

package version

import (
	"fmt"
	"reflect"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"
)

const (
	// Number is the version of this program.
	Number = "0.15.0"
	// Previous is the release before this one, and the only other with which a server shares an ensemble.
	Previous = "0.14.0"
	// ZooKeeperVersion is the version of Apache ZooKeeper that Troupe is compatible with. Clients read it to decide
	// which features they use.
	ZooKeeperVersion = "3.9.6"
)

// Build says from which source the running program was built. Unknown fields
// are zero.
type Build struct {
	Revision string    // commit of the source; "" if it was built neither from a checkout nor as a module with a version
	Time     time.Time // commit time of the revision
	Modified bool      // the source differed from the revision
	Tags     string    // build tags that change behaviour, comma-separated
}

// ReadBuild reads the build information of the running program.
func ReadBuild() Build {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return Build{}
	}
	return FromInfo(info)
}

// Module is the path of this Go module.
var Module = strings.TrimSuffix(reflect.TypeFor[Build]().PkgPath(), "/actors/telemetry/version")

// FromInfo takes the revision from the checkout that the program was built in, or from this
// module's version if another module has it as a dependency.
func FromInfo(info *debug.BuildInfo) (b Build) {
	if info.Main.Path == Module {
		b = fromSettings(info.Settings)
	}
	if b.Revision == "" {
		b.Revision, b.Time = fromVersion(moduleVersion(info))
	}
	return b
}

func moduleVersion(info *debug.BuildInfo) string {
	m := &info.Main
	for _, d := range info.Deps {
		if d.Path == Module {
			m = d
		}
	}
	if m.Replace != nil {
		m = m.Replace
	}
	return m.Version
}

// pseudoVersion is how the Go tool names a revision without a tag.
var pseudoVersion = regexp.MustCompile(`[-.](\d{14})-([0-9a-f]{12})$`)

func fromVersion(version string) (revision string, at time.Time) {
	found := pseudoVersion.FindStringSubmatch(version)
	if found == nil {
		return "", time.Time{}
	}
	at, err := time.Parse("20060102150405", found[1])
	if err != nil {
		return "", time.Time{}
	}
	return found[2], at
}

func fromSettings(settings []debug.BuildSetting) (b Build) {
	for _, s := range settings {
		switch s.Key {
		case "vcs.revision":
			b.Revision = s.Value
		case "vcs.time":
			if t, err := time.Parse(time.RFC3339, s.Value); err == nil {
				b.Time = t.UTC()
			}
		case "vcs.modified":
			b.Modified = s.Value == "true"
		case "-tags":
			b.Tags = ownTags(s.Value)
		}
	}
	return b
}

// ownTags drops the build tags that only reduce the binary's size.
func ownTags(tags string) string {
	own := slices.DeleteFunc(strings.Split(tags, ","), func(tag string) bool { return tag == "grpcnotrace" || tag == "nethttpomithttp2" })
	return strings.Join(own, ",")
}

// ZooKeeperVersionString returns the version in the form that ZooKeeper's clients and monitors parse:
// 3.9.6-troupe.0.2.0, built on 2026-01-31 12:00 UTC.
func (b Build) ZooKeeperVersionString() string {
	built := "unknown date"
	if !b.Time.IsZero() {
		built = b.Time.Format("2006-01-02 15:04 UTC")
	}
	return ZooKeeperVersion + "-troupe." + Number + ", built on " + built
}

// String returns the version in human-readable form.
func (b Build) String() string {
	source := "not built from a checkout"
	if b.Revision != "" {
		source = "commit " + b.Revision[:min(len(b.Revision), 12)]
		if b.Modified {
			source += ", modified"
		}
	}
	if b.Tags != "" {
		source += ", tags " + b.Tags
	}
	return fmt.Sprintf("troupe %s (%s, %s, %s/%s), like ZooKeeper %s", Number, source, runtime.Version(),
		runtime.GOOS, runtime.GOARCH, ZooKeeperVersion)
}

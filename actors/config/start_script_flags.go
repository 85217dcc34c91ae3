package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// StartScriptFlags returns the JVM flags that the start scripts would give to a stopped Apache ZooKeeper whose zoo.cfg is in
// dir. env is the environment of its service, and debianDefaults is the file that Debian's init script reads last, or "".
// unknown has the keys whose values only a shell could compute.
func StartScriptFlags(dir string, env map[string]string, debianDefaults string) (flags, unknown []string, err error) {
	failed := func(path string, cause error) { err = errors.Join(err, fmt.Errorf("%s: %w", path, cause)) }
	newServiceScript := func() *shellEvaluator {
		s := newScript(dir)
		for _, name := range slices.Concat(sharedVariables, flagVariables, []string{DefaultFlagsVariable, javaOptionsVariable, debianVariable, noAutocreate}) {
			delete(s.vars, name) // this process's environment is not ZooKeeper's
		}
		maps.Copy(s.vars, env)
		return s
	}
	debian, s := newServiceScript(), newServiceScript()
	debian.readFiles(dir, []string{debianFile}, failed)
	if debianDefaults != "" {
		debian.readFiles("", []string{debianDefaults}, failed)
	}
	s.readFiles(dir, jvmFlagScripts, failed)
	skipped := slices.Concat(debian.skipped, s.skipped)
	for _, f := range append(debian.splitFlags(debianVariable), s.allFlags()...) {
		if strings.Contains(f.word, unknownPart) {
			skipped = append(skipped, f)
		} else {
			flags = append(flags, f.word)
		}
	}
	for _, f := range skipped {
		name := f.entry().name
		if k, isKnown := keysByName().find(name); isKnown && k.KeySupport != Ignored && strings.HasPrefix(f.word, "-D") {
			unknown = append(unknown, name)
		}
	}
	return flags, slices.Compact(slices.Sorted(slices.Values(unknown))), err
}

// MayRestrictAccess reports whether a server would admit more clients or peers without the setting.
func (s ApacheSetting) MayRestrictAccess() bool { return slices.Contains(accessControlKeys, s.Name) }

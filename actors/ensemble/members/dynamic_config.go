package members

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/persistence/durable"
)

// storeDynamicConfig writes the active membership to the dynamic configuration files. It waits while a hold forbids one of
// the members: with that member in its lines, a copied disk would dial it at the next start.
func (a *membersActor) storeDynamicConfig() {
	active := a.active.Load()
	if a.hold.current.Load().ForbidsPeerIn(active.Membership) {
		return
	}
	a.write(func() { a.writeDynamicConfig(active) })
}

// writeDynamicConfig writes a membership to zoo.cfg.dynamic.<version>, as Apache ZooKeeper does, and also to the file named by
// dynamicConfigFile. Apache ZooKeeper instead rewrites zoo.cfg to point to the versioned file. Either way, scripts that
// follow dynamicConfigFile find the current membership, but here zoo.cfg stays untouched. Failures are only logged.
func (v *activeView) writeDynamicConfig(active *membership.View) {
	cfg := v.o.Config
	version := active.Version
	if cfg.VersionedList == "" || version == 0 {
		return
	}
	name := fmt.Sprintf("%s.%x", cfg.VersionedList, uint64(version))
	if _, err := os.Stat(name); err != nil {
		if err := writeConfigFile(name, dynamicFileText(active.AsStored()), 0o644); err != nil {
			v.o.Log.Warn().Str("code", "dynamic_config_not_written").Err(err).
				Msg("the new membership is active, but its dynamic configuration file could not be written")
		}
	}
	own := *v.ownLine.Load()
	if cfg.DynamicFile == "" || v.active.Load().Version != version { // a later membership is about to be written
		return
	}
	if err := updateDynamicFile(cfg, active.WithServer(own)); err != nil {
		v.o.Log.Warn().Str("code", "dynamic_config_not_written").Err(err).Str("file", cfg.DynamicFile).
			Msg("the new membership is active, but dynamicConfigFile could not be updated; probes that read it see the old membership")
	}
}

// ownLineIn returns this server's line for its dynamicConfigFile, in a membership that is about to take effect.
func (v *activeView) ownLineIn(next membership.Membership) membership.Server {
	cfg := v.o.Config
	if cfg.DynamicFile == "" {
		return cfg.Self()
	}
	previous := v.active.Load()
	if previous == nil {
		return next.OwnLine(startingLine(cfg, next), membership.Server{})
	}
	own := *v.ownLine.Load()
	known, _ := previous.Logged.Server(cfg.MyID)
	if previous.Version == 0 {
		known = v.Listings().KnownLine(own, next)
	}
	return next.OwnLine(own, known)
}

// startingLine returns the own line with which the process has started, unless the file has since followed a change: the
// replica may restart within the process.
func startingLine(cfg *config.Config, active membership.Membership) membership.Server {
	text, _ := os.ReadFile(cfg.DynamicFile) // updateDynamicFile reports a file that cannot be read, and replaces an invalid one
	file, err := membership.Parse(string(text))
	inFile, _ := file.Server(cfg.MyID)
	if line, listed := active.Server(cfg.MyID); err == nil && listed && line.Equal(inFile) {
		return line
	}
	return cfg.Self()
}

func dynamicFileText(list membership.Membership) []byte {
	lines := strings.Split(strings.TrimSpace(list.String()), "\n")
	slices.Sort(lines)
	return []byte(strings.Join(lines, "\n"))
}

// updateDynamicFile writes the active membership to dynamicConfigFile, unless the file already has it or this server
// could not start with it: a removed server needs its own line in order to start and be added again.
func updateDynamicFile(cfg *config.Config, list membership.Membership) error {
	path, err := filepath.EvalSymlinks(cfg.DynamicFile)
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if there, err := membership.Parse(string(old)); err == nil && there.String() == list.String() {
		return nil
	}
	if err := config.CheckWithMembership(strings.TrimSuffix(cfg.VersionedList, ".dynamic"), list); err != nil {
		return fmt.Errorf("this server's configuration would be invalid with the new membership, so a restart would fail: %w", err)
	}
	text := dynamicFileText(list)
	if err := writeConfigFile(path, text, info.Mode().Perm()); err == nil {
		return nil
	}
	return os.WriteFile(path, text, info.Mode().Perm()) // the file is a bind mount, or its directory is read-only
}

// writeConfigFile replaces a file atomically, with exactly the given mode.
func writeConfigFile(path string, text []byte, mode fs.FileMode) error {
	return durable.Replace(path, 0o600, func(f *os.File) error { return errors.Join(durable.Content(text)(f), f.Chmod(mode)) })
}

package members

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/persistence/metadata"
	"troupe/wire"
)

// MembershipDiff is a difference between the membership in the configuration file and the active, dynamically
// configured one.
type MembershipDiff struct {
	Text  string
	Lines []string
}

func compareLists(cfg *config.Config, stored membership.Membership) (all []MembershipDiff) {
	if cfg.Gather.Enabled() { // a self-managed server's file has no server.N lines
		return nil
	}
	file := cfg.List()
	all = describeAddressFaults(stored, file)
	inForce := cfg.WithOwnLine(stored.CorrectedBy(file))
	if idle := file.ServersNotIn(inForce); len(idle) > 0 {
		all = append(all, MembershipDiff{"these lines in zoo.cfg have no effect, because reconfig has changed the membership: use 'troupe " +
			"ensemble add', remove or replace", membership.FormatLines(idle)})
	}
	if missing := slices.DeleteFunc(inForce.ServersNotIn(file), inForce.IsUnreachableWildcard); len(missing) > 0 {
		all = append(all, MembershipDiff{"zoo.cfg lacks these lines of the current membership: add them, because this server needs them if it " +
			"ever starts with an empty disk", membership.FormatLines(missing)})
	}
	return all
}

func describeAddressFaults(stored, file membership.Membership) (all []MembershipDiff) {
	for _, f := range addressFaults(stored, membership.Listings{wire.Nobody: file}) {
		line, _ := stored.Server(f.ID)
		all = append(all, MembershipDiff{f.String(), membership.FormatLines([]membership.Server{line})})
	}
	return all
}

// LastMembership reads the members with which a server has last served, and the id that it had then.
func LastMembership(cfg *config.Config) (membership.Membership, wire.ServerID, error) {
	stored, unreadable := metadata.MembershipOf(cfg.DataDir, nil)
	last, invalid := membership.Parse(stored.Config)
	return last, stored.ServerID, errors.Join(unreadable, invalid)
}

// storedWildcards reports the other servers that the membership in dataDir lists at a wildcard. That membership may also be
// a copy of an earlier zoo.cfg, so its other lines, and this server's own, prove nothing.
func storedWildcards(cfg *config.Config) []MembershipDiff {
	if !cfg.Ensemble() || cfg.Gather.Enabled() {
		return nil
	}
	stored, _, err := LastMembership(cfg)
	if err != nil { // the check of the data reports a damaged file
		return nil
	}
	stored.Servers = slices.DeleteFunc(stored.Servers, func(s membership.Server) bool {
		isOwnWildcard := s.ID == cfg.MyID && s.HasWildcard()
		return isOwnWildcard || membership.IsLoopback(s.Host)
	})
	return describeAddressFaults(stored, cfg.List())
}

// DiffStoredMembership compares the membership in zoo.cfg with the newest versioned dynamic configuration file
// (zoo.cfg.dynamic.<version>). Without such a file, it reports only a stored wildcard.
func DiffStoredMembership(cfg *config.Config) ([]MembershipDiff, error) {
	if cfg.VersionedList == "" {
		return storedWildcards(cfg), nil
	}
	files, err := filepath.Glob(cfg.VersionedList + ".*")
	last := ""
	newest := uint64(0)
	// A recovery has replaced the earlier memberships. The check of the data reports a damaged record.
	if record, _ := metadata.LoadRestoreRecord(cfg.DataDir, nil); record.Recovery != nil {
		newest = uint64(record.Recovery.Zxid) + 1
	}
	for _, name := range files {
		if v, err := strconv.ParseUint(strings.TrimPrefix(name, cfg.VersionedList+"."), 16, 64); err == nil && v > newest {
			last = name
			newest = v
		}
	}
	if last == "" {
		return storedWildcards(cfg), err
	}
	text, err := os.ReadFile(last)
	if err != nil {
		return nil, err
	}
	inForce, err := membership.Parse(string(text))
	if err != nil {
		return nil, err
	}
	return compareLists(cfg, inForce), nil
}

// CheckEditedVoters returns a warning if the file leaves out so many of the voters in effect that the rest cannot agree
// to the change. Otherwise it returns "".
func CheckEditedVoters(cfg *config.Config) string {
	if !cfg.Ensemble() || cfg.Gather.Enabled() {
		return ""
	}
	rules, _ := metadata.QuorumRules(cfg.DataDir, nil) // the check of the data reports a damaged file
	last, _, err := LastMembership(cfg)
	active := last.QuorumConfig()
	// A dynamic reconfiguration leaves the stored rules behind, and the file then has no effect.
	if err != nil || !slices.Equal(active.Rules(), rules) {
		return ""
	}
	kept := make(map[wire.ServerID]bool)
	for _, s := range cfg.Servers {
		kept[s.ID] = true
	}
	if active.Quorum().IsQuorum(kept) {
		return ""
	}
	return fmt.Sprintf("the server.N lines keep no quorum of the present %s, so they cannot take effect, and stopping the other servers "+
		"stops the ensemble: use 'troupe ensemble remove' while they run, or stop all servers and run 'troupe ensemble recover' "+
		"(with --again after an earlier recovery)", active.Describe())
}

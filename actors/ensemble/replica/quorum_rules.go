package replica

import (
	"fmt"
	"slices"
	"strings"

	"troupe/actors/ensemble/recovery"
	"troupe/cluster/handshake"
	"troupe/cluster/quorum"
	"troupe/persistence"
	"troupe/persistence/metadata"
)

// loadQuorumRules determines which quorums this server requires under a static membership. A quorum rule consists of
// the voters, groups and weights in the configuration file. If those have changed, the previous rules apply too, until
// the server serves clients. A new rule is persisted before the server votes. trustEmptyServers drops the previous
// rules at once.
func (r *Replica) loadQuorumRules(m *recovery.Data) (err error) {
	cfg := r.o.Config
	removed, err := metadata.RemoveDamagedAdvisoryFiles(cfg.DataDir, r.o.Persistence.Files)
	if err != nil {
		return err
	}
	if len(removed) > 0 {
		r.o.Log.Warn().Str("code", "metadata_file_discarded").Strs("files", removed).
			Msg("these files in dataDir were damaged, and are discarded; they hold no data, and the server starts without them")
	}
	if list, _ := m.Tree.Membership(); list != "" {
		return nil
	}
	m.StaticQuorum = cfg.List().QuorumConfig()
	if m.QuorumRules, err = metadata.QuorumRules(cfg.DataDir, r.o.Persistence.Files); err != nil || cfg.TrustEmpty {
		return err
	}
	stored := len(m.QuorumRules)
	if m.StaticQuorum, m.QuorumRules, err = m.StaticQuorum.WithPersistedRules(m.QuorumRules); err != nil {
		return fmt.Errorf("%w: cannot parse the stored quorum configuration (voters, groups and weights): %w", persistence.ErrDamaged, err)
	}
	if len(m.QuorumRules) > stored {
		if err := metadata.SetQuorumRules(cfg.DataDir, r.o.Persistence.Files, m.QuorumRules); err != nil {
			return err
		}
	}
	if m.StaticQuorum.Former != nil {
		r.o.Log.Warn().Str("code", "quorum_rules_changed").Str("now", oneLine(m.StaticQuorum)).Strs("before", oneLines(m.StaticQuorum.Former)).
			Msg("the voters, groups or weights in the configuration file have changed: to start serving clients, this server needs a quorum of both the previous and the new configuration")
	}
	return nil
}

// deleteFormerRules deletes the former quorum rules from disk once this server serves. If that fails, they apply again after
// the next restart.
func (r *Replica) deleteFormerRules() {
	if r.servers == nil || r.servers.m.StaticQuorum.Voters == nil {
		return
	}
	m, o := r.servers.m, r.o
	rules := []string{m.StaticQuorum.QuorumRuleText()}
	if slices.Equal(m.QuorumRules, rules) {
		return
	}
	m.QuorumRules = rules
	r.busy.Go(func() {
		if err := metadata.SetQuorumRules(o.Config.DataDir, o.Persistence.Files, rules); err != nil {
			o.Log.Warn().Str("code", "quorum_rules_not_stored").Err(err).Msg("the quorum configuration (voters, groups and weights) could not be stored")
		}
	})
}

// groups returns the active membership's hierarchical quorum groups and weights, as text.
func (e *ensemble) groups() string {
	c := e.list.Load().QuorumConfig()
	return c.Groups.String(c.Voters)
}

// oneLine formats the voters, groups and weights of a quorum configuration as one line.
func oneLine(c quorum.Config) string {
	return "voters " + strings.Trim(fmt.Sprint(c.Voters), "[]") + ", " + handshake.DescribeGroups(c)
}

func oneLines(all []quorum.Config) (lines []string) {
	for _, c := range all {
		lines = append(lines, oneLine(c))
	}
	return lines
}

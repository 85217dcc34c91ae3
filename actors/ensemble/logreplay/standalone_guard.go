package logreplay

import (
	"errors"
	"fmt"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/cluster/node"
	"troupe/cluster/quorum"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/unlocked"
	"troupe/wire"
)

// A server whose configuration file lists no other server runs standalone. If its data belongs to an ensemble, that is
// most likely a mistake, such as an empty variable in a template. The other members may still be running, so serving
// would cause a split brain.

// CheckStandalone returns an error if the data shows that it belongs to an ensemble with other servers. cfg is a standalone
// configuration.
func (d *Data) CheckStandalone(cfg *config.Config, o persistence.Options) error {
	self := max(cfg.MyID, 1)
	last, _, err := d.Membership()
	if err != nil {
		return err
	}
	next, err := d.LoggedMemberships()
	if err != nil {
		return err
	}
	if len(next) > 0 {
		last = next[len(next)-1]
	}
	stored := node.StoredIdentity{ClusterID: d.Log().ClusterID(), Members: last.QuorumConfig().AllServers()}
	stored.QuorumRules, err = metadata.QuorumRules(cfg.DataDir, o.Files)
	if err != nil {
		return err
	}
	switch ok, voters, err := stored.MayRunStandalone(self); {
	case ok:
		return nil
	case err != nil:
		return fmt.Errorf("%w: cannot parse the stored list of the ensemble's voters: %w", persistence.ErrDamaged, err)
	case len(stored.Members) > 0:
		return errEnsembleData("whose servers are\n"+last.String(), "these lines")
	case len(voters) > 0:
		return errEnsembleData("with the voters "+quorum.JoinIDs(voters, " ")+", ", "the server.N lines of all its servers")
	}
	return errEnsembleData("of several servers, ", "the server.N lines of all of them")
}

// CheckSoleCopyIntact returns an ErrLogIncomplete if a standalone server's log may lack acknowledged writes. Such a log
// does not vote until a leader has synchronized it, and a standalone server has none.
func (d *Data) CheckSoleCopyIntact(cfg *config.Config, o persistence.Options) error {
	isImported, _ := d.Log().ImportStatus()
	followsZooKeeper := isImported && len(cfg.Follow) > 0
	if cfg.Ensemble() || cfg.TrustEmpty || followsZooKeeper || d.Log().IsIntact() || LogEnd(d.Log()) == 0 {
		return nil
	}
	if d.Log().ClusterID() != "" && (d.Tree == nil || d.CheckStandalone(cfg, o) != nil) {
		return nil // other servers may have a copy, which CheckStandaloneData reports
	}
	return persistence.NewLogIncompleteError(d.Log().Dir())
}

// ensembleDataError says that a server without a membership has the data of an ensemble.
type ensembleDataError struct{ error }

// IsEnsembleData reports whether an error of CheckStandaloneData means that the data belongs to an ensemble.
func IsEnsembleData(err error) bool { return errors.As(err, new(ensembleDataError)) }

func errEnsembleData(whose, missing string) error {
	return ensembleDataError{fmt.Errorf("this server's data belongs to an ensemble %sbut zoo.cfg lists no other server: add %s to zoo.cfg. "+
		"To go on without the other servers, stop them, and run 'troupe ensemble recover' here; on a copy of the disk, add --copy. "+
		"After an earlier recovery, add --again", whose, missing)}
}

// readAttempts is how often CheckStandaloneData and Verify try to read the data, since a running server may change its files
// meanwhile.
const readAttempts = 5

// CheckStandaloneData returns the error that a standalone server, or a self-managed server that is not a member, would
// report about its data at startup. It writes nothing, and is safe while the server runs.
func CheckStandaloneData(cfg *config.Config) error {
	check := checkStandaloneOnDisk
	switch {
	case cfg.NeedsBootstrap():
		check = checkNonMember
	case cfg.Ensemble():
		return nil
	}
	return retryWhileCorrupt(func() error { return check(cfg, unlocked.New().Options()) })
}

func retryWhileCorrupt(attempt func() error) (err error) {
	for range readAttempts {
		if err = attempt(); !looksCorrupt(err) {
			break
		}
	}
	return err
}

// CheckSoleVoterData returns an error if the configuration file lists only this server, without making it standalone, while
// the data is from an ensemble with other voters. Such a server would start but never serve.
func CheckSoleVoterData(cfg *config.Config) error {
	if !cfg.Ensemble() || len(cfg.OtherServers()) > 0 || cfg.Gather.Enabled() {
		return nil
	}
	rules, err := metadata.QuorumRules(cfg.DataDir, nil)
	if err != nil {
		return err
	}
	voters, err := quorum.LastMultiServerVoters(cfg.MyID, rules)
	if err != nil || len(voters) == 0 {
		return err
	}
	return errEnsembleData("with the voters "+quorum.JoinIDs(voters, " ")+", ", "the server.N lines of all its servers")
}

func checkStandaloneOnDisk(cfg *config.Config, o persistence.Options) error {
	held, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil || !held.HasData {
		return err
	}
	log, err := persistence.OpenActiveLog(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil {
		return err
	}
	ensemble := log.ClusterID()
	if err := log.Close(); err != nil || ensemble == "" {
		return err // without a cluster id there is nothing to check, so skip the full recovery
	}
	r, err := Open(cfg, o, nil, zerolog.Nop())
	if err != nil {
		return err
	}
	return errors.Join(r.CheckStandalone(cfg, o), r.Close())
}

// Membership returns the membership in the tree, which is empty before the first reconfiguration.
func (d *Data) Membership() (membership.Membership, wire.Zxid, error) {
	text, version := d.Tree.Membership()
	l, err := membership.Parse(text)
	if err != nil {
		err = fmt.Errorf("%w: /zookeeper/config: %w", persistence.ErrDamaged, err)
	}
	return l, version, err
}

// LoggedMemberships returns the memberships before and after each change that is logged but not known to be committed.
func (d *Data) LoggedMemberships() (all []membership.Membership, err error) {
	for _, b := range d.Uncommitted {
		for i := range b.Records {
			if b.Records[i].Op != wire.OpChangeServers {
				continue
			}
			change, err := membership.DecodeChange(b.Records[i].Body)
			if err != nil {
				return nil, fmt.Errorf("%w: cannot decode the transaction log at zxid %v: %w", persistence.ErrDamaged, b.Records[i].Zxid, err)
			}
			all = append(all, change.From, change.To)
		}
	}
	return all, nil
}

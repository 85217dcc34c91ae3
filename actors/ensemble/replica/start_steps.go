package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/apache"
	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/logreplay"
	"troupe/actors/ensemble/members"
	protocol "troupe/cluster/apache"
	"troupe/cluster/startup"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// starter carries out the plans of package startup. It runs in a goroutine, since its steps read the disk or wait for other
// servers.
type starter struct {
	*Replica
	facts      startup.Facts
	data       *logreplay.Data // nil while the files are closed
	membership *members.Ensemble
	filesErr   error                   // why ZooKeeper's files are unreadable
	oldLeader  *apache.LeaderHandshake // nil without a connection
	snapshot   *znode.Tree             // the old leader's, until it is stored

	onAwaitingPeers func()
}

// recover takes the server from its files to the point at which its actors can start.
func (r *Replica) recover(ctx context.Context, onAwaitingPeers func()) (*starter, error) {
	r.joined = nil
	s := &starter{Replica: r, onAwaitingPeers: onAwaitingPeers, facts: startup.Facts{Config: startupConfig(r.o.Config), TakenOver: r.takenOver}}
	s.facts.Config.Standalone = r.o.Network == nil
	for plan := startup.Begin(s.facts); ; plan = plan.Then(s.facts) {
		for _, step := range plan.Steps {
			if err := s.perform(ctx, step); err != nil {
				s.disconnect()
				return nil, errors.Join(err, s.closeData())
			}
		}
		if plan.Then == nil {
			return s, nil
		}
	}
}

func startupConfig(cfg *config.Config) startup.Config {
	return startup.Config{
		SelfManaged: cfg.Gather.Enabled(), NeedsBootstrap: cfg.NeedsBootstrap(), HasStaticPeers: !cfg.Gather.Enabled() && len(cfg.OtherServers()) > 0,
		Follows: len(cfg.Follow) > 0, TrustCopiedData: cfg.TrustCopied, TrustEmptyServers: cfg.TrustEmpty,
	}
}

func (s *starter) perform(ctx context.Context, step startup.Step) (err error) {
	cfg := s.o.Config
	files := s.o.Persistence
	switch step := step.(type) {
	case startup.LoadMigration:
		return s.loadMigration()
	case startup.InspectDirectory:
		s.facts.Directory.ZooKeeperFiles, s.filesErr = findZooKeeperFiles(cfg, files)
		held, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, files)
		s.facts.Directory.HasData = held.HasData
		return err
	case startup.FindImportedFiles:
		return s.findImportedFiles()
	case startup.AskPeers:
		return s.askPeers(ctx, step)
	case startup.OpenData:
		return s.openData(step)
	case startup.FindOldLeader:
		return s.findOldLeader(ctx, step)
	case startup.CopySnapshot:
		s.snapshot, err = s.former.CopyTree(ctx, s.oldLeader)
		s.facts.HasSnapshot = err == nil
		if errors.Is(err, apache.ErrCopyAgain) {
			return nil
		}
	case startup.QuarantineUnusedData:
		return s.quarantineUnusedData()
	case startup.CloseData:
		return s.closeData()
	case startup.StoreSnapshot:
		err = importer.StoreReplicatedTree(cfg, files, s.snapshot, s.oldLeader.Epoch())
		s.snapshot = nil // OpenData builds the tree again
		// A successful cutover before this copy was rolled back.
		if _, failed := apache.TakeoverResult(cfg.DataDir); err == nil && failed == nil {
			err = apache.ForgetTakeover(cfg.DataDir)
		}
	case startup.RemoveImport:
		return persistence.RemoveImport(cfg.DataDir, cfg.DataLogDir, files)
	case startup.DiscardPartialImport:
		return persistence.DiscardPartialImport(cfg.DataDir, cfg.DataLogDir, files)
	case startup.StoreMigration:
		s.setMigration(step.Migration)
		return metadata.SaveMigrationState(cfg.DataDir, files.Files, s.known)
	case startup.SetCommitted:
		return s.data.Log().SetCommitted(step.Zxid)
	case startup.SetAcceptedEpoch:
		return s.data.Log().SetAcceptedEpoch(step.Epoch)
	case startup.SetCurrentEpoch:
		return s.data.Log().SetCurrentEpoch(step.Epoch)
	case startup.ReportCutover:
		s.takenOver = true
		s.migration.SetHandedOver(step.Zxid)
		return apache.RecordTakeoverSuccess(cfg.DataDir, step.Zxid)
	case startup.LoadMembership:
		s.membership, err = members.Load(s.membersOptions(), s.data)
	case startup.CheckStandalone:
		return s.data.CheckStandalone(cfg, files)
	case startup.PrepareToServe:
		if err = cmp.Or(s.data.CheckSoleCopyIntact(cfg, files), s.data.CheckRecoveredFile(cfg, files)); err == nil {
			err = s.data.PrepareToServe(cfg.AutoRepair)
		}
	case startup.BeginForcedRecovery:
		s.beginForcedRecovery()
	case startup.WarnJoiningNewEnsemble:
		s.o.Log.Warn().Str("code", "takeover_joining").Strs("follow", cfg.Follow).
			Msg("the new ensemble has already taken over from the old ZooKeeper ensemble, so this server joins the new ensemble")
	case startup.WarnFollowObsolete:
		s.warnFollowObsolete(step)
	case startup.ReportSilentPeers:
		s.reportSilentPeers(step)
	case startup.WarnImportingAgain:
		s.warnImportingAgain()
	case startup.NoteImportSkipped:
		s.noteImportSkipped()
	case startup.Refuse:
		return errors.Join(s.filesErr, refusal(cfg, step.Reason))
	case startup.Bootstrap:
		return members.Bootstrap(ctx, s.membersOptions()) // it always ends with an error, such as ErrRestartAsMember
	case startup.FollowOldLeader:
		s.joined = s.oldLeader
		s.former.InspectTree(s.data.Tree)
	case startup.StartPeer: // Replica.start does that, in the actor
	}
	return err
}

func refusal(cfg *config.Config, why startup.Refusal) error {
	switch why {
	case startup.FollowsBesideZooKeeperFiles:
		return fmt.Errorf("'follow' is set in zoo.cfg, but %s contains Apache ZooKeeper data: give this server a dataDir of its own", cfg.DataDir)
	case startup.FollowsWithOtherData:
		return fmt.Errorf("'follow' is set in zoo.cfg, but %s has data that was not replicated from the old ZooKeeper ensemble: "+
			"move the data away, or remove the 'follow' setting", cfg.StateDir())
	}
	return errors.New("trustCopiedData=true is set, but this server has not copied any data, and would serve an empty tree: " +
		"remove trustCopiedData. If the old ensemble still serves, restore the 'follow' setting. Otherwise start the new servers " +
		"that have the data first, and this server copies the data from them")
}

func findZooKeeperFiles(cfg *config.Config, o persistence.Options) (startup.ZooKeeperFiles, error) {
	switch files, err := zookeeper.FindFilesIn(o.Files, cfg.DataDir, cfg.DataLogDir); {
	case err != nil:
		return startup.UnreadableZooKeeperFiles, err
	case files != nil:
		return startup.ReadableZooKeeperFiles, nil
	}
	return startup.NoZooKeeperFiles, nil
}

func (s *starter) openData(step startup.OpenData) (err error) {
	open := logreplay.Open
	if step.MayImport {
		open = logreplay.OpenOrImport
	}
	files := s.o.Persistence
	files.IgnoreZooKeeperFiles = s.facts.IsEmptied
	s.data, err = open(s.o.Config, files, s.o.Events, s.o.Log)
	if err == nil {
		s.facts.Log = describeLog(s.data)
		s.migration.SetOpened(s.data.ImportedZxid)
	}
	return err
}

func (s *starter) closeData() error {
	data := s.data
	s.data = nil
	if data == nil {
		return nil
	}
	return data.Close()
}

func describeLog(data *logreplay.Data) startup.Log {
	log := data.Log()
	l := startup.Log{ClusterID: log.ClusterID(), Intact: log.IsIntact(), MarkerZxid: data.CutoverZxid}
	l.Imported, l.Unverified = log.ImportStatus()
	l.Position = protocol.Options{LastZxid: logreplay.LogEnd(log), CommittedZxid: data.Tree.AppliedZxid()}
	p := &l.Position
	p.AcceptedEpoch, p.CurrentEpoch = log.Epochs()
	if !l.Imported {
		return l
	}
	p.Sessions = make(map[wire.SessionID]int32)
	data.Tree.Sessions(func(id wire.SessionID, s schema.Session, _ int) { p.Sessions[id] = s.Timeout })
	for _, b := range data.Uncommitted {
		for i := range b.Records {
			p.UnappliedTxns = append(p.UnappliedTxns, &peermsg.ApacheTxn{Record: b.Records[i]})
		}
	}
	return l
}

// loadMigration also prepares a server with follow= to contact the old ensemble.
func (s *starter) loadMigration() (err error) {
	cfg := s.o.Config
	files := s.o.Persistence.Files
	if s.facts.Config.Follows {
		if err := apache.CheckServerIDs(cfg); err != nil {
			return err
		}
		s.former = s.migration.Follow(cfg.Follow)
	}
	s.known, err = metadata.LoadMigrationState(cfg.DataDir, files)
	s.facts.Migration = startup.Migration{
		IsVoter: s.known.OldElectionAddresses != nil, CutoverZxid: s.known.CutoverZxid, SplitBrain: s.known.SplitBrainReport != "",
	}
	if s.facts.Config.Follows {
		s.former.ElectionAddresses = s.known.OldElectionAddresses
		s.former.PersistElectionAddresses = func(addresses []string) error {
			return metadata.SaveMigrationState(cfg.DataDir, files, metadata.MigrationState{OldElectionAddresses: addresses})
		}
	}
	return err
}

func (s *starter) findOldLeader(ctx context.Context, step startup.FindOldLeader) (err error) {
	s.disconnect()
	if !s.facts.Config.Follows { // the server only waits for the other new servers
		s.former = s.migration.Follow(nil)
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(step.After):
	}
	s.oldLeader, err = s.former.Join(ctx, step.Position)
	s.facts.NoOldLeader = errors.Is(err, apache.ErrTakenOver)
	if s.facts.NoOldLeader {
		return nil
	}
	if err == nil {
		s.facts.Offer = s.oldLeader.Offer()
	}
	return err
}

func (s *starter) disconnect() {
	if s.oldLeader != nil {
		s.oldLeader.Close()
		s.oldLeader = nil
	}
}

func (s *starter) warnFollowObsolete(step startup.WarnFollowObsolete) {
	why := "this ensemble has its own writes, so it no longer follows the old one"
	if step.KnowsCutover {
		why = "the old ensemble has handed over to this one"
	}
	s.o.Log.Warn().Str("code", "takeover_follow_obsolete").Strs("follow", s.o.Config.Follow).
		Msg(why + "; once the old servers are permanently stopped, remove the 'follow' setting from zoo.cfg")
}

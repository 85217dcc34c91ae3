package replica

import (
	"context"
	"sync"

	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/reason"
	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/cluster/startup"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/ctxtime"
	"troupe/wire/peermsg"
)

// These are the steps of a server that was emptied beside ZooKeeper files that it has once imported.

func (s *starter) findImportedFiles() (err error) {
	cfg := s.o.Config
	s.facts.IsEmptied, err = importer.IsEmptied(cfg, s.o.Persistence)
	s.migration.SetEmptied(s.facts.IsEmptied)
	if err != nil || !s.facts.IsEmptied || !s.facts.Config.SelfManaged {
		return err
	}
	stored, err := metadata.MembershipOf(cfg.DataDir, s.o.Persistence.Files)
	s.facts.IsInitialMember = stored.InitialCluster != ""
	return err
}

func (s *starter) askPeers(ctx context.Context, step startup.AskPeers) error {
	if err := ctxtime.Sleep(ctx, step.After); err != nil {
		return err
	}
	round, endRound := context.WithCancel(ctx)
	defer endRound()
	others := s.o.Config.OtherServers()
	peers := make([]startup.PeerData, len(others))
	var asking sync.WaitGroup
	for i, line := range others {
		asking.Go(func() {
			peers[i] = s.askPeer(round, line)
			if peers[i].HasLaterData() { // the other answers no longer matter
				endRound()
			}
		})
	}
	asking.Wait()
	s.facts.Peers = peers
	return ctx.Err()
}

// askPeer takes any failure for silence, which ReportSilentPeers reports.
func (s *starter) askPeer(ctx context.Context, line membership.Server) startup.PeerData {
	requests := s.o.Network.Requests()
	p := startup.PeerData{ID: line.ID}
	// A peer answers the query only after it has published its ImportedZxid, so the query goes first.
	query := peermsg.NodeInfo{ProcessID: s.o.ProcessID, SplitBrainInfo: &peermsg.SplitBrainInfo{Server: wire.Nobody}}
	answer, queryErr := requests.Probe(ctx, line.QuorumAddress(), query)
	progress, err := requests.Migration(ctx, line.QuorumAddress())
	if err != nil || progress == nil {
		return p
	}
	if log := answer.SplitBrainInfo; queryErr == nil && log != nil && log.Server == line.ID {
		p.HasAnswered = true
		p.LastZxid = log.LastZxid
		p.IsRestored = log.Restored
		p.IsServing = log.Serving
		p.ImportedZxid = progress.ImportedZxid
		return p
	}
	p.HasAnswered = progress.IsEmptied && progress.Server == line.ID
	return p
}

func (s *starter) reportSilentPeers(step startup.ReportSilentPeers) {
	why := reason.ImportWaiting.New(quorum.JoinIDs(step.IDs, ", "), importer.RecordPath(s.o.Config))
	if why != s.o.State.UnavailableReason() {
		s.o.State.SetUnavailableReason(why)
		s.o.Log.Warn().Str("code", why.Code).Msg("no clients are served: " + why.Text)
		s.onAwaitingPeers()
	}
}

func (s *starter) warnImportingAgain() {
	s.o.State.SetUnavailableReason(reason.Starting.New())
	s.o.Log.Warn().Str("code", "import_repeated").
		Msg("all servers were emptied, so this server imports Apache ZooKeeper's files again; they lack all writes since the first import")
}

func (s *starter) noteImportSkipped() {
	s.o.State.SetUnavailableReason(reason.Starting.New())
	s.o.Log.Info().Str("code", "import_skipped").
		Msg("this server starts empty, because the ensemble has later data than the Apache ZooKeeper files that it has once imported")
}

package actors

import (
	"errors"

	"github.com/rs/zerolog"

	"troupe/actors/admin/fourletter"
	"troupe/actors/admin/monitor"
	"troupe/actors/clientconn/session"
	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/replica"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/metrics"
	"troupe/persistence"
)

// embeddedServer does for a server in another program what the process does for 'troupe server'.
type embeddedServer struct {
	server       *Server
	cfg          config.Config
	o            Options
	stopServices func() error // stops what serves beside the current instance
}

func (s *Server) startEmbedded(cfg config.Config, o Options) error {
	if err := datadir.Create(&cfg); err != nil {
		return config.ExplainPermission(err)
	}
	lock, err := datadir.LockDataDir(cfg.DataDir)
	if err != nil {
		return config.ExplainPermission(err)
	}
	s.lifecycle = newLifecycle()
	e := &embeddedServer{server: s, cfg: cfg, o: o}
	if err := e.prepareData(); err != nil {
		return errors.Join(err, lock.Release())
	}
	if err := e.startInstance(); err != nil {
		return errors.Join(err, lock.Release())
	}
	go func() {
		s.err = errors.Join(e.supervise(), lock.Release())
		close(s.done)
		<-s.current().gone
		close(s.gone)
	}()
	return nil
}

func (e *embeddedServer) prepareData() error {
	restored, err := PrepareData(&e.cfg, e.o.Events, e.o.Log)
	if err == nil && restored {
		err = e.cfg.ReloadMembership()
	}
	return err
}

// PrepareData finishes an interrupted restore, and refuses data that clients have changed since an export to Apache
// ZooKeeper. If restored is true, the stored membership may have changed. The caller holds the lock on dataDir. Start
// calls it unless Options.Words is set.
func PrepareData(cfg *config.Config, events *event.Bus, log zerolog.Logger) (restored bool, err error) {
	restored, err = datadir.RecoverInterruptedRestore(cfg, events, log)
	if err != nil {
		return false, err
	}
	err = importer.CheckNoWritesSinceExport(cfg, persistence.Options{})
	if errors.Is(err, persistence.ErrDamaged) {
		err = nil // the replica detects the same damage when it opens the files, and handles it
	}
	return restored, err
}

// startInstance starts the actors, the audit log and the admin server.
func (e *embeddedServer) startInstance() (err error) {
	o := e.o
	if o.Audit == nil {
		o.AuditLog, err = OpenAuditLog(&e.cfg, "", o.Log)
		if err != nil {
			return err
		}
	}
	var info *monitor.ServerInfo
	o.Words = func(cfg *config.Config, m *metrics.Registry) session.FourLetterWords {
		info = monitor.New(cfg, m)
		return &fourletter.Handler{ServerInfo: info, Audit: o.AuditLog.AddAdminEvent}
	}
	if _, err := e.server.startInstance(e.cfg.Reloadable(), o); err != nil {
		return errors.Join(err, o.AuditLog.Close())
	}
	stopAdmin := e.server.ServeAdmin(AdminOptions{Info: info, Audit: o.AuditLog.AddAdminEvent, Log: o.Log})
	e.stopServices = func() error {
		stopAdmin()
		return o.AuditLog.Close()
	}
	return nil
}

// supervise returns when the server has stopped. It starts a self-managed server again after it has joined or left an
// ensemble.
func (e *embeddedServer) supervise() error {
	s := e.server
	recovered, serving := s.recovered, s.serving // nil once closed
	for {
		in := s.current()
		for stopping, running := s.stopping, true; running; {
			select {
			case <-channelToForward(recovered, in.recovered):
				close(recovered)
				recovered = nil
			case <-channelToForward(serving, in.serving):
				close(serving)
				serving = nil
			case <-stopping:
				s.send(&stop{}) // Stop may have reached only the previous instance
				stopping = nil
			case <-in.done:
				running = false
			}
		}
		if err := e.stopServices(); err != nil || !errors.Is(in.err, replica.ErrRestartAsMember) {
			return errors.Join(in.err, err)
		}
		<-in.gone
		if err := e.cfg.ReloadMembership(); err != nil {
			return err
		}
		if err := e.startInstance(); err != nil {
			return err
		}
	}
}

// channelToForward returns source, or a channel that blocks forever if there is no target left to forward it to.
func channelToForward(target, source chan struct{}) <-chan struct{} {
	if target == nil {
		return nil
	}
	return source
}

package server

import (
	"context"
	"errors"
	"io"
	"os/signal"
	"runtime/debug"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors"
	"troupe/actors/admin/fourletter"
	"troupe/actors/admin/monitor"
	"troupe/actors/clientconn/session"
	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/data/memory"
	"troupe/actors/ensemble/replica"
	"troupe/actors/sys/coalesce"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/metrics"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/migration/inplace"
	"troupe/cmd/troupe/internal/server/goruntime"
	"troupe/cmd/troupe/internal/server/onlinerepair"
	"troupe/cmd/troupe/internal/server/serverlog"
)

// Process is one run of 'troupe server'.
type Process struct {
	ConfigPath string // "" without a zoo.cfg
	// LoadConfig reads the configuration. It is called again when the server's identity on disk has changed.
	LoadConfig func() (*config.Config, []config.Warning, error)
	LogPath    string // "" for the standard error
	LogLevel   zerolog.Level
	NotifyFD   int // the file descriptor of the pipe to 'troupe start'; 0 in the foreground
	FaultFD    int // the file descriptor of a fault socket; 0 unless this is a test server

	notifier *daemon.Notifier
	log      serverlog.Log
	events   *event.Bus
	faults   *faultInjector
}

// Run runs the server until it is signalled or fails. A background server reports errors to 'troupe start', because
// nobody reads its output.
func (p *Process) Run(ctx context.Context, errs io.Writer) (err error) {
	p.notifier, err = daemon.NewNotifier(p.NotifyFD)
	if err != nil {
		return output.WithCode(output.Usage, err)
	}
	ctx, restore := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGINT)
	defer restore()
	p.events = new(event.Bus)
	p.log, err = serverlog.Open(p.LogPath, errs, p.LogLevel)
	defer p.log.Flush() // also after a panic
	if err == nil {
		defer p.log.HandleSignals()()
		reapOrphans()
		err = p.loadAndServe(ctx, errs, restore)
	}
	if err == nil {
		return nil
	}
	err = p.log.TranslateConfigKeys(config.ExplainPermission(err))
	switch { // log first: a user who sees the error may check the log at once
	case p.LogPath == "":
	case errors.Is(err, datadir.ErrAlreadyRunning): // the log file may belong to the running server
		p.log.Warn().Str("code", "already_running").Err(err).Msg("not starting: another server is using this data directory")
	default:
		p.log.Error().Str("code", "server_failed").Err(err).Msg("the server has exited with an error")
	}
	p.log.Flush()
	p.notifier.Failed(err)
	if p.NotifyFD != 0 {
		return output.ErrFailed
	}
	return err
}

// loadAndServe reads the configuration, and runs the server.
func (p *Process) loadAndServe(ctx context.Context, errs io.Writer, restore func()) error {
	// These checks come first, because a member without its volume would only report that myid is missing.
	if err := inplace.CheckStart(ctx, p.ConfigPath); err != nil && !errors.Is(err, inplace.ErrUnverified) {
		return err
	}
	if partial, err := config.LoadPartial(p.ConfigPath); err == nil {
		if err := datadir.CheckMounted(&partial); err != nil {
			return err
		}
	}
	cfg, warnings, err := p.LoadConfig()
	if p.NotifyFD == 0 && (err != nil || p.LogPath != "" || p.log.HidesWarnings()) {
		serverlog.PrintWarnings(errs, warnings) // otherwise the warnings reach the terminal through the log
	}
	if err != nil {
		recordInvalidConfig(p.ConfigPath, err)
		return err
	}
	p.log.SetConfigFormat(cfg)
	restrictUmask(cfg.Keeper.Umask)
	if err := datadir.Create(cfg); err != nil {
		return err
	}
	pid, err := daemon.WaitAndLock(ctx, cfg.DataDir, func(other int) {
		p.log.Warn().Str("code", "data_dir_locked").Int("process", other).Str("dataDir", cfg.DataDir).
			Msg("another process has locked the data directory; waiting in case it is shutting down")
	})
	if ctx.Err() != nil {
		return nil // a signal came before there was a server to stop
	}
	if err != nil {
		return err
	}
	p.notifier.DataDirLocked()
	go p.log.ReopenOn(ctx, pid.Recreated()) // the default log file is in the same directory
	p.log.LogCrashOutput(p.LogPath)
	defer p.log.LogCrashOutput(p.LogPath) // after this, the stdout/stderr file stays empty unless this server crashes
	logStartup(p.events, p.log.Logger, p.ConfigPath, cfg, warnings)
	restored, err := actors.PrepareData(cfg, p.events, p.log.Logger)
	if err == nil && restored {
		cfg, _, err = p.LoadConfig() // a self-managed server's id is part of the restored data
	}
	if err != nil {
		return errors.Join(err, pid.Release())
	}
	p.faults, err = newFaultInjector(p.FaultFD, p.log.Logger)
	if err != nil {
		return errors.Join(err, pid.Release())
	}
	for {
		err = p.serve(ctx, cfg, restore)
		if !errors.Is(err, replica.ErrRestartAsMember) {
			return errors.Join(err, pid.Release())
		}
		cfg, _, err = p.LoadConfig()
		if err != nil {
			return errors.Join(err, pid.Release())
		}
	}
}

// serve runs a server in a locked data directory. The callback resets signal handling, so that a second signal kills
// the process at once.
func (p *Process) serve(ctx context.Context, cfg *config.Config, restore func()) (err error) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	started, log := time.Now(), p.log.Logger
	limit := memory.SetGoMemoryLimit()
	log.Info().Str("code", "memory_limit_set").Int64("bytes", limit.Bytes).Str("from", limit.Source).Msg("Go memory limit set")
	if warning := memory.LowLimitWarning(); warning != "" {
		log.Warn().Str("code", "memory_limit_low").Str("why", warning).Msg("the memory limit is below the supported minimum")
	}
	var serves atomic.Bool
	go goruntime.TuneGC(ctx, &serves)
	go goruntime.TuneScheduler(ctx)
	auditLog, err := actors.OpenAuditLog(cfg, p.LogPath, log)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, auditLog.Close()) }()
	status := newStatusReporter(p.notifier, cfg.DataDir)
	defer func() { status.recordExit(err) }()
	reloadable := cfg.Reloadable()
	defer daemon.AnnounceSettings(reloadable)()
	var facts *monitor.ServerInfo
	s, err := start(ctx, p.ConfigPath, reloadable, actors.Options{Log: log, Events: p.events, Persistence: p.faults.storage(), AuditLog: auditLog,
		Words: func(cfg *config.Config, m *metrics.Registry) session.FourLetterWords {
			status.state = m.State
			facts = monitor.New(cfg, m)
			holdClientsForRootACL(cfg, m.State)
			return &fourletter.Handler{ServerInfo: facts, Audit: auditLog.AddAdminEvent}
		}})
	switch {
	case err != nil && ctx.Err() != nil:
		return nil // a signal came before the server could start
	case err != nil:
		return err
	}
	p.faults.attach(s)
	if err := daemon.RecordPorts(cfg); err != nil {
		log.Warn().Str("code", "ports_not_recorded").Err(err).Msg("cannot record the server's ports for 'troupe restart'")
	}
	defer p.serveAdmin(cfg, facts, s, auditLog.AddAdminEvent)()
	alive, dead := context.WithCancel(context.WithoutCancel(ctx)) // systemd's watchdog must also be fed during shutdown
	defer dead()
	go p.feedWatchdog(alive, s)
	watchZooKeeper(ctx, cfg, facts)
	go avoidLeadership(ctx, facts, s, p.events, log)
	if !p.reportState(ctx, cfg, s, status, started, &serves) {
		return s.Err()
	}
	restore()
	event.Stopping.Emit(p.events, log).Msg("stopping")
	p.notifier.Stopping()
	var unsaved error
	if !cfg.Ensemble() && serves.Load() {
		unsaved = onlinerepair.SaveOwnFiles(alive, cfg)
	}
	s.Stop()
	if unsaved != nil {
		return unsaved
	}
	select {
	case <-s.Done():
		log.Info().Str("code", "stopped").Msg("stopped")
		return s.Err()
	default:
		return errors.New("shutdown timed out; no acknowledged write is lost")
	}
}

// feedWatchdog sends keep-alives to systemd's watchdog, if the unit has one.
func (p *Process) feedWatchdog(ctx context.Context, s *actors.Server) {
	if err := p.notifier.Watchdog(ctx, s.IsLive); err != nil {
		p.log.Warn().Str("code", "watchdog_settings_invalid").Err(err).Msg("cannot read systemd's watchdog settings from the environment")
	}
}

// reportState reports changes of the server's state. It returns true if the server was asked to stop, and false if it has
// failed.
func (p *Process) reportState(
	ctx context.Context, cfg *config.Config, s *actors.Server, status *statusReporter, started time.Time, serves *atomic.Bool,
) (asked bool) {
	more := time.NewTicker(daemon.StartTimeoutExtension / 3)
	defer more.Stop()
	serving := p.restrictRootACL(ctx, cfg, s, status.state)
	ready := serving
	if cfg.Ensemble() {
		ready = s.Recovered() // do not wait for a quorum: the other members may be started later
	}
	if cfg.NeedsBootstrap() {
		p.notifier.Ready()
	}
	for {
		select {
		case <-more.C:
			p.notifier.ExtendStartTimeout()
		case <-time.After(coalesce.Next(statusPollInterval)):
			status.report()
		case <-ready:
			ready = nil
			more.Stop()
			p.log.Flush() // whoever has started the server may read the log at once
			p.notifier.Ready()
		case <-serving:
			serving = nil
			line := p.log.Info().Str("code", "serving").Stringer("address", s.Addr()).Dur("took_ms", time.Since(started))
			if secure := s.SecureAddr(); secure != nil {
				line = line.Stringer("tls", secure)
			}
			line.Str("shell", shellCommand(s.Addr())).Msg("serving clients")
			serves.Store(true)
			go debug.FreeOSMemory() // release memory that only recovery needed
		case <-s.Done():
			return false
		case <-ctx.Done():
			return true
		}
	}
}

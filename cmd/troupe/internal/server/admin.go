package server

import (
	"sync/atomic"

	"troupe/actors"
	"troupe/actors/admin/monitor"
	"troupe/actors/clientconn/audit"
	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/ports"
	"troupe/cmd/troupe/internal/containers/imageconfig"
)

// serveAdmin starts the admin server, with the reloader of the configuration file if there is one, and returns a
// function that stops both. auditAdmin is nil without an audit log.
func (p *Process) serveAdmin(loaded *config.Config, info *monitor.ServerInfo, s *actors.Server, auditAdmin func(audit.AdminEvent)) (stop func()) {
	o := actors.AdminOptions{Info: info, Log: p.log.Logger, Audit: auditAdmin, OnPortUnavailable: p.notifier.Warn, OnConsole: p.notifier.Console,
		LogControl: p.log.LevelControl, SlowSync: new(atomic.Int64)}
	if p.ConfigPath == "" {
		o.PortRemedy = func() string { return ports.AdminPortRemedy(loaded) }
		return s.ServeAdmin(o)
	}
	r := &reloader{path: p.ConfigPath, logins: imageconfig.CurrentLoginFiles(), serverInfo: info, server: s,
		slowSyncThreshold: o.SlowSync, log: o.Log, events: p.events}
	o.Reload = r.reloadBy
	o.TakeCredentialChanges = r.reports.takeChanges
	var err error
	o.RedactedConfig, err = config.RedactedText(p.ConfigPath)
	if err != nil {
		o.Log.Warn().Str("code", "config_not_shown").Err(err).
			Msg("cannot read the configuration file, so the admin server and the web console will not display it")
	}
	stopReloader := r.start(loaded)
	stopAdmin := s.ServeAdmin(o)
	return func() {
		stopReloader()
		stopAdmin()
	}
}

package monitor

import (
	"cmp"
	"os"
	"sync/atomic"
	"time"

	"troupe/actors/config"
	"troupe/actors/state"
	"troupe/actors/sys/background"
	"troupe/actors/telemetry/metrics"
	"troupe/actors/telemetry/version"
	"troupe/wire"
)

// defaultTraceMask is the trace mask that a ZooKeeper starts with.
const defaultTraceMask = 0b100110010

// NotServingMessage is the answer to requests that can't be answered while the server does not serve clients.
const NotServingMessage = "This ZooKeeper instance is not currently serving requests"

// ServerInfo has the configuration, metrics and status that are available without asking the tree actor. It is safe for
// concurrent use.
type ServerInfo struct {
	Config    *config.Config // with the actual client port if it was configured as 0
	State     *state.Server
	Metrics   *metrics.Registry
	Version   string
	TraceMask atomic.Int64 // set by the four-letter word stmk and read by gtmk; it has no other effect
	Host      func() Host
	Now       func() time.Time
	// CredentialStatus is the state of certificates and reloads; nil if no reloader runs.
	CredentialStatus atomic.Pointer[CredentialStatus]
	// EventCounts returns the occurrences of each code of the event history; nil until the history is open.
	EventCounts       atomic.Pointer[func() map[string]int64]
	server            atomic.Pointer[ServerControl]   // nil until the server has started
	reloadedConfig    atomic.Pointer[config.Config]   // the configuration as last reloaded; nil until the first reload
	reloadedWhitelist atomic.Pointer[map[string]bool] // the reloaded whitelist; nil until the first reload
}

// ServerControl is the part of actors.Server that four-letter words use. Its methods never block.
type ServerControl interface {
	RequestLead()
	Yield()
	Save()
	Log() (first, last wire.Zxid)
}

// SetServer makes the running server available to four-letter words and admin commands. Call it after startup.
func (f *ServerInfo) SetServer(s ServerControl) { f.server.Store(&s) }

// ServerControl returns the server, or nil before it has started.
func (f *ServerInfo) ServerControl() ServerControl {
	if s := f.server.Load(); s != nil {
		return *s
	}
	return nil
}

// New returns the ServerInfo for a configuration and its metrics.
func New(cfg *config.Config, m *metrics.Registry) *ServerInfo {
	return newServerInfo(cfg, m, func() diskUsage { return readDiskUsage(cfg) })
}

// NewInMemory is like New for a server whose data are in memory. It reports no disk usage.
func NewInMemory(cfg *config.Config, m *metrics.Registry) *ServerInfo {
	workingDir, _ := os.Getwd() // unavailable statistics stay zero
	return newServerInfo(cfg, m, func() diskUsage { return diskUsage{workingDir: workingDir} })
}

func newServerInfo(cfg *config.Config, m *metrics.Registry, readDisk func() diskUsage) *ServerInfo {
	f := &ServerInfo{Config: cfg, State: m.State, Metrics: m, Version: version.ReadBuild().ZooKeeperVersionString(), Now: time.Now}
	openFiles := cached(0, countFiles)
	disk := background.NewQuery(readDisk)
	expiry := background.NewQuery(cached(time.Hour, func() uint64 { return uint64(max(cfg.FirstExpiry().Unix(), 0)) }))
	f.Host = func() Host {
		usage, _ := disk.Run(diskTimeout) // while the disk hangs, the previous result will do
		h := readHostStats(usage, openFiles)
		if c := f.CredentialStatus.Load(); c != nil {
			h.CertificateExpiry = uint64(max(c.EarliestExpiry.Unix(), 0))
		} else {
			h.CertificateExpiry, _ = expiry.Run(diskTimeout)
		}
		return h
	}
	f.TraceMask.Store(defaultTraceMask)
	m.SlowRequests.ThresholdNanos.Store(int64(cfg.Admin.Slow.Request))
	m.SlowRequests.MaxLogsPerMinute.Store(int64(cfg.Admin.Slow.PerMinute))
	if cfg.Ensemble() {
		m.Ensemble.Election.Enabled.Store(true)
		m.Ensemble.Election.Started(m.Started)
	}
	return f
}

// ActiveConfig returns the configuration with the active membership, which differs from the file's after a reconfiguration.
func (f *ServerInfo) ActiveConfig() *config.Config {
	view := f.State.Membership.Load()
	if !view.OverridesFile() {
		return f.Config
	}
	c := *f.Config
	c.Servers = view.Servers
	c.Groups = view.Groups
	c.Version = view.Version
	return &c
}

// SetWhitelist replaces the whitelist of four-letter words.
func (f *ServerInfo) SetWhitelist(words map[string]bool) { f.reloadedWhitelist.Store(&words) }

// SetReloadedConfig records the configuration that a reload has read. Only its reloadable settings are used.
func (f *ServerInfo) SetReloadedConfig(c config.Config) { f.reloadedConfig.Store(&c) }

// ReportedConfig returns the configuration that the conf commands print: ActiveConfig, with the current values of the
// reloadable settings in their output.
func (f *ServerInfo) ReportedConfig() config.Config {
	c := *f.ActiveConfig()
	if r := f.reloadedConfig.Load(); r != nil {
		c.MaxClientCnxns, c.Keeper.AllowList = r.MaxClientCnxns, r.Keeper.AllowList
	}
	return c
}

// DeniedByKeeperAllowList reports whether a four-letter word is missing from ClickHouse Keeper's four_letter_word_allow_list, as
// of the last configuration reload.
func (f *ServerInfo) DeniedByKeeperAllowList(word string) bool {
	if r := f.reloadedConfig.Load(); r != nil {
		return r.KeeperDeniesCommand(word)
	}
	return f.Config.KeeperDeniesCommand(word)
}

// IsWhitelisted reports whether a four-letter word is whitelisted.
func (f *ServerInfo) IsWhitelisted(word string) bool {
	if f.Config.GrantsDisableWord(word) {
		return false
	}
	if changed := f.reloadedWhitelist.Load(); changed != nil {
		return (*changed)[word]
	}
	return f.Config.FourLetterWords[word]
}

// RedactsWords reports whether four-letter words leave out paths, session ids, addresses and directories, as of the last reload.
func (f *ServerInfo) RedactsWords() bool {
	return cmp.Or(f.reloadedConfig.Load(), f.Config).Admin.RedactsWords
}

// Mode returns the server's mode, or "" for a member without a leader. A standalone server that replicates from an
// Apache ZooKeeper ensemble during a migration reports itself as an observer.
func (f *ServerInfo) Mode() state.Role {
	if !f.Config.Ensemble() && f.State.Role() != state.RoleObserver {
		return state.RoleStandalone
	}
	return f.State.Role()
}

// HasQuorum reports whether this server is the leader, has a leader, or is standalone. It is false in read-only mode, and
// while the server hears no quorum.
func (f *ServerInfo) HasQuorum() bool { return f.State.HasQuorum() }

// ZabPhase returns the phase of Zab in which a member is: election, synchronization or broadcast.
func (f *ServerInfo) ZabPhase() string {
	switch {
	case f.Mode().HasQuorum():
		return "broadcast"
	case wire.ServerID(f.State.Leader.Load()) != wire.Nobody:
		return "synchronization"
	}
	return "election"
}

// Uptime returns how long the server has been running.
func (f *ServerInfo) Uptime() time.Duration { return f.Now().Sub(f.Metrics.Started) }

package daemon

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/cmd/troupe/internal/cmdutil/ports"
	"troupe/persistence/fileid"
	"troupe/wire"
)

// Configuration management edits a zoo.cfg first, and restarts the server later. In between, the file does not say where
// the server's files and ports are, so the server announces them.

// settings are the paths and ports of a running server. Commands of other releases read this JSON.
type settings struct {
	ConfigPath      string        `json:"config_path"`
	DataDir         string        `json:"data_dir"`
	DataLogDir      string        `json:"data_log_dir"`
	ServerID        wire.ServerID `json:"server_id"`
	ClientAddress   string        `json:"client_address"`
	ClientPort      int           `json:"client_port"`
	SecureAddress   string        `json:"secure_address"`
	SecurePort      int           `json:"secure_port"`
	SecureOnly      bool          `json:"secure_only"`
	KeyStore        string        `json:"key_store"`
	KeyFile         string        `json:"key_file"`
	KeyPasswordFile string        `json:"key_password_file"`
	AdminAddress    string        `json:"admin_address"`
	AdminPort       int           `json:"admin_port"`
	CommandURL      string        `json:"command_url"`
}

// AnnounceSettings makes the settings of the server in this process known to InUse, until stop is called.
func AnnounceSettings(cfg *config.Config) (stop func()) {
	return datadir.Announce(func() []byte {
		keys := cfg.WithCurrentCredentials().Secure.KeyStore
		text, _ := json.Marshal(settings{ // cannot fail for strings and numbers
			ConfigPath: absolute(cfg.File), DataDir: absolute(cfg.DataDir), DataLogDir: absolute(cfg.DataLogDir), ServerID: cfg.MyID,
			ClientAddress: cfg.ClientAddress, ClientPort: cfg.ClientPort,
			SecureAddress: cfg.Secure.Address, SecurePort: cfg.Secure.Port, SecureOnly: cfg.Secure.Only,
			KeyStore: absolute(keys.Path), KeyFile: absolute(keys.KeyPath), KeyPasswordFile: absolute(keys.PasswordPath),
			AdminAddress: cfg.Admin.Address, AdminPort: cfg.Admin.Port, CommandURL: cfg.Admin.CommandURL,
		})
		return text
	})
}

func absolute(path string) string {
	if abs, err := filepath.Abs(path); path != "" && err == nil {
		return abs
	}
	return path
}

func settingsOf(pid int) (s settings, known bool) {
	known = pid != 0 && json.Unmarshal(datadir.Announcement(pid), &s) == nil
	return s, known
}

// AnnouncesSettings reports whether InUse learns the settings of a process.
func AnnouncesSettings(pid int) bool {
	_, known := settingsOf(pid)
	return known
}

// InUse returns a configuration with the paths and ports that its running server uses. It returns cfg itself if no
// server runs, or if that server does not announce them.
func InUse(cfg *config.Config) *config.Config {
	pid, running, err := datadir.LockHolder(cfg.DataDir)
	if err != nil {
		return cfg // the command looks for the server again, and reports the error
	}
	if !running {
		return withFormerDataDir(cfg)
	}
	s, known := settingsOf(pid)
	if !known {
		return cfg
	}
	if s.DataLogDir == s.DataDir {
		s.DataLogDir = cfg.DataDir
	}
	s.DataDir = cfg.DataDir // the lock has shown that this path leads to the same directory
	return s.applyTo(*cfg)
}

// withFormerDataDir finds the server that was started with cfg's file before its dataDir was edited. That server must
// hold the file's client port, because scripts reuse one file for several servers.
func withFormerDataDir(cfg *config.Config) *config.Config {
	_, port := ClientAddress(cfg)
	if cfg.File == "" || port == 0 {
		return cfg
	}
	listener := ports.FindListener(port).PID
	s, known := settingsOf(listener)
	if !known || !isSamePath(s.ConfigPath, cfg.File) {
		return cfg
	}
	former := s.applyTo(*cfg)
	host, _ := ClientAddress(cfg)
	formerHost, _ := ClientAddress(former)
	if pid, _, _ := datadir.LockHolder(s.DataDir); pid != listener || host != formerHost {
		return cfg
	}
	return former
}

func (s settings) applyTo(cfg config.Config) *config.Config {
	cfg.DataDir = s.DataDir
	cfg.DataLogDir = s.DataLogDir
	cfg.MyID = s.ServerID
	cfg.ClientAddress = s.ClientAddress
	cfg.ClientPort = s.ClientPort
	cfg.Secure.Address = s.SecureAddress
	cfg.Secure.Port = s.SecurePort
	cfg.Secure.Only = s.SecureOnly
	cfg.Secure.KeyStore.Path = s.KeyStore
	cfg.Secure.KeyStore.KeyPath = s.KeyFile
	cfg.Secure.KeyStore.PasswordPath = s.KeyPasswordFile
	cfg.Admin.Address = s.AdminAddress
	cfg.Admin.Port = s.AdminPort
	cfg.Admin.CommandURL = s.CommandURL
	return &cfg
}

func isSamePath(a, b string) bool {
	return absolute(a) == absolute(b) || fileid.Same(a, b)
}

// CheckDirsUnchanged returns an error that says which files to move, if the running server uses other data directories
// than its configuration file names. A plain restart would leave its data behind.
func CheckDirsUnchanged(file *config.Config) error {
	if file.DataLogDir == "" { // a partial load has skipped an invalid value, which the full load reports with its line
		return nil
	}
	inUse := InUse(file)
	var keys, moves []string
	logDir := inUse.LogDir()
	if !isSamePath(inUse.DataDir, file.DataDir) {
		keys = append(keys, "dataDir="+inUse.DataDir)
		moves = append(moves, fmt.Sprintf("move the content of %s to %s", inUse.DataDir, file.DataDir))
		if inUse.DataLogDir == inUse.DataDir {
			logDir = file.StateDir()
		}
	}
	if !isSamePath(filepath.Dir(logDir), file.DataLogDir) {
		keys = append(keys, "dataLogDir="+inUse.DataLogDir)
		moves = append(moves, fmt.Sprintf("move %s into %s/", filepath.Join(logDir, "log*"), file.LogDir()))
	}
	if len(keys) == 0 {
		return nil
	}
	return fmt.Errorf("the running server uses %s, which zoo.cfg no longer says, so a restart would not find its data: "+
		"stop the server, %s, and start it; or undo the edit", strings.Join(keys, " and "), strings.Join(moves, ", "))
}

// LoadInUse reads what is needed to reach the server of a zoo.cfg, and applies InUse.
func LoadInUse(ctx context.Context, path string) (*config.Config, error) {
	cfg, err := config.LoaderOf(ctx).LoadPartial(path)
	if err != nil {
		return nil, err
	}
	cfg.File = path
	return InUse(&cfg), nil
}

package target

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/persistence/fileid"
	"troupe/wire/probe"
)

// findLocalSocket returns the first of the client addresses whose server runs on this machine, with its directories,
// or nil. It needs no zoo.cfg. It skips a server that has only a TLS port, which the local socket cannot confirm.
func findLocalSocket(ctx context.Context, id *remote.Identity, addresses []string) (string, *config.Config) {
	for _, address := range addresses {
		if cfg := socketConfigAt(ctx, id, address); cfg != nil && !cfg.Secure.Only {
			return address, cfg
		}
	}
	return "", nil
}

// socketConfigAt asks a server for its directories with the four-letter word conf. The server at the local socket must
// confirm the client port, because the address may be a tunnel to another machine whose dataDir also exists here.
func socketConfigAt(ctx context.Context, id *remote.Identity, address string) *config.Config {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	host, port, _ := net.SplitHostPort(address) // cannot fail: ParseServers has added a port
	if !isThisMachine(ctx, host) {
		return nil
	}
	conf, err := probe.FourLetterWordTLS(ctx, id.TLS, address, "conf")
	if err != nil {
		return nil
	}
	values := parseConf(conf)
	cfg, err := config.LoadPartial("")
	isItsPort := values["clientPort"] == port || values["secureClientPort"] == port
	if _, isShown := values["dataDir"]; !isShown && isItsPort { // the server requires authentication
		values["dataDir"], values["dataLogDir"] = announcedDirs(ctx, address)
	}
	if err != nil || !filepath.IsAbs(values["dataDir"]) || !isItsPort {
		return nil
	}
	// conf reports the subdirectories, as ZooKeeper reports version-2.
	cfg.DataDir = filepath.Dir(values["dataDir"])
	cfg.DataLogDir = filepath.Dir(cmp.Or(values["dataLogDir"], values["dataDir"]))
	cfg.Secure.Only = values["clientPort"] == "-1"
	if cfg.Secure.Only {
		values["clientPort"] = "0" // as the admin API reports it
	}
	if bound, err := boundClientPort(ctx, &cfg); err != nil || strconv.Itoa(bound) != values["clientPort"] {
		return nil
	}
	return &cfg
}

// announcedDirs returns the directories, as conf would report them, of the server on this machine that listens at a client
// address. Only its own user and root learn them.
func announcedDirs(ctx context.Context, address string) (stateDir, logDir string) {
	for _, s := range daemon.RunningServers() {
		if cfg := s.Config(); listensAt(ctx, cfg, address) {
			if _, err := boundClientPort(ctx, cfg); err == nil { // it fails for a server in another network namespace
				return cfg.StateDir(), cfg.LogDir()
			}
		}
	}
	return "", ""
}

// ownedSocketAt returns the local socket of the first server that runs on this machine at one of the client addresses, if
// that socket makes this process an administrator. It returns nil if the user has given credentials.
func (t *Target) ownedSocketAt(ctx context.Context, addresses []string) *remote.AdminClient {
	if len(t.ID.Auth) > 0 {
		return nil
	}
	for _, address := range addresses {
		if admin := t.ownedSocket(ctx, socketConfigAt(ctx, t.ID, address)); admin != nil {
			return admin
		}
	}
	return nil
}

// preferSocket replaces the client of an admin port by that of its server's local socket, if ownedSocketAt would use it.
func (t *Target) preferSocket(ctx context.Context, port *remote.AdminClient) *remote.AdminClient {
	socket := t.ownedSocketBehind(ctx, port)
	if socket == nil {
		return port
	}
	port.Close()
	return socket
}

// ownedSocketBehind is like ownedSocketAt for the server at an admin port.
func (t *Target) ownedSocketBehind(ctx context.Context, port *remote.AdminClient) *remote.AdminClient {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	u, err := url.Parse(port.URL(""))
	if err != nil || len(t.ID.Auth) > 0 || !isThisMachine(ctx, u.Hostname()) {
		return nil
	}
	for _, s := range daemon.RunningServers() {
		cfg := s.Config()
		if strconv.Itoa(cfg.Admin.Port) != u.Port() {
			continue
		}
		var its struct {
			Dir string `json:"data_dir"`
		}
		_, body, _ := port.GetUnauthenticated(ctx, port.CommandPath("configuration")) // after an error, the body does not parse
		if json.Unmarshal(body, &its) == nil && its.Dir == cfg.StateDir() {           // servers may have been given the same port
			return t.ownedSocket(ctx, cfg)
		}
	}
	return nil
}

// ownedSocket returns nil if cfg is nil, or if this process is neither root nor the server's user.
func (t *Target) ownedSocket(ctx context.Context, cfg *config.Config) *remote.AdminClient {
	if cfg == nil {
		return nil
	}
	dir, err := os.Stat(cfg.DataDir)
	if err != nil || os.Geteuid() != 0 && uint32(os.Geteuid()) != dir.Sys().(*syscall.Stat_t).Uid {
		return nil
	}
	admin, _ := t.ID.LocalAdminClient(ctx, cfg) // without the socket, the caller uses the admin port
	return admin
}

// parseConf returns the settings in an answer to the four-letter word conf.
func parseConf(conf string) map[string]string {
	values := make(map[string]string)
	for line := range strings.Lines(conf) {
		key, value, _ := strings.Cut(strings.TrimRight(line, "\r\n"), "=")
		values[key] = value
	}
	return values
}

// boundClientPort asks the server that runs in cfg's data directory for its client port, over its local socket.
func boundClientPort(ctx context.Context, cfg *config.Config) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	admin, err := new(remote.Identity).LocalAdminClient(ctx, cfg)
	if err != nil {
		return 0, err
	}
	defer admin.Close()
	var its struct {
		ClientPort int `json:"client_port"`
	}
	if err := admin.Command(ctx, http.MethodGet, "configuration", &its); err != nil {
		return 0, fmt.Errorf("cannot read the configuration of the server in %s: %w", cfg.DataDir, err)
	}
	return its.ClientPort, nil
}

// localEnsembleConfig returns the zoo.cfg of a data directory that 'troupe ensemble' has laid out, or nil.
func localEnsembleConfig(dataDir string) (*config.Config, string) {
	dir := filepath.Dir(dataDir)
	if !strings.HasPrefix(filepath.Base(dir), "server.") || filepath.Base(dataDir) != "data" {
		return nil, ""
	}
	path := filepath.Join(dir, "zoo.cfg")
	cfg, err := config.LoadPartial(path)
	if err != nil || cfg.DataDir != dataDir {
		return nil, ""
	}
	return &cfg, path
}

// ConfigPathOf returns the zoo.cfg of the server that runs in a data directory. It returns "" if there is none, or if the
// file names another directory when it is read from the current working directory.
func ConfigPathOf(ctx context.Context, dataDir string) string {
	for _, s := range daemon.RunningServers() {
		if s.ConfigPath == "" || !fileid.Same(s.DataDir, dataDir) {
			continue
		}
		if cfg, _, err := LoadAsAnyUser(ctx, s.ConfigPath); err == nil && fileid.Same(cfg.DataDir, dataDir) {
			return s.ConfigPath
		}
	}
	return ""
}

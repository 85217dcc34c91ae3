package main

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/wire/probe"
)

// packagedConfigPath is the zoo.cfg of the Debian package's service.
const packagedConfigPath = "/etc/troupe/zoo.cfg"

// defaultServer is the client address of the quick start's server.
var defaultServer = fmt.Sprint("127.0.0.1:", defaultPort)

// findDefault selects the server of a command that names none: the one in ./troupe-data, or else the one at
// 127.0.0.1:2181, or else the Debian package's. If none runs, errors name 127.0.0.1:2181.
func (t *target) findDefault(ctx context.Context) {
	if cfg, err := t.file.loadFullOrPartial(); err == nil && isRunning(cfg) {
		t.cfg = cfg
		return
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	conf, err := probe.FourLetterWordTLS(ctx, t.id.TLS, defaultServer, "conf")
	if err != nil {
		packaged := configFlag{path: packagedConfigPath}
		if cfg, err := packaged.loadFullOrPartial(); err == nil && isRunning(cfg) {
			t.file, t.cfg = packaged, cfg
			return
		}
	}
	t.server, t.servers = defaultServer, []string{defaultServer}
	t.socketConfig = t.socketConfigIn(ctx, conf)
}

func isRunning(cfg *config.Config) bool {
	_, running, err := datadir.LockHolder(cfg.DataDir)
	return err == nil && running
}

// socketConfigIn returns the settings for the local socket of the server at defaultServer, given its response to the
// four-letter word conf, or nil. The socket's server must confirm the client port, because the port may be a tunnel to
// another machine whose dataDir also exists here.
func (t *target) socketConfigIn(ctx context.Context, conf string) *config.Config {
	values := make(map[string]string)
	for line := range strings.Lines(conf) {
		key, value, _ := strings.Cut(strings.TrimRight(line, "\r\n"), "=")
		values[key] = value
	}
	cfg, err := t.file.loadPartial()
	if err != nil || !filepath.IsAbs(values["dataDir"]) || values["clientPort"] != strconv.Itoa(defaultPort) {
		return nil
	}
	cfg.DataDir = filepath.Dir(values["dataDir"]) // conf reports the state directory, as ZooKeeper reports version-2
	admin, err := t.id.LocalAdminClient(ctx, cfg)
	if err != nil {
		return nil
	}
	defer admin.Close()
	var its struct {
		ClientPort int `json:"client_port"`
	}
	if admin.Command(ctx, http.MethodGet, "configuration", &its) != nil || its.ClientPort != defaultPort {
		return nil
	}
	return cfg
}

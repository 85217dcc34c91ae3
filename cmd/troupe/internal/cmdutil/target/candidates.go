package target

import (
	"context"
	"os"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
)

// quickStartServer is the client address of a server without a zoo.cfg.
const quickStartServer = "127.0.0.1:2181"

// lookupTimeout limits each step of the search for a server.
const lookupTimeout = 3 * time.Second

// packagedConfigPath is the zoo.cfg of the Debian package's service. Tests replace it.
var packagedConfigPath = "/etc/troupe/zoo.cfg"

// PackagedConfig returns the path of the Debian package's zoo.cfg, or "" if this machine has none.
func PackagedConfig() string {
	if _, err := os.Stat(packagedConfigPath); err != nil {
		return ""
	}
	return packagedConfigPath
}

// candidates is what the environment and this machine offer. If all fields are empty, that is quickStartServer.
type candidates struct {
	Servers string // the value of $TROUPE_SERVER
	// Config is the configuration of this machine's server. If Servers is set too, that server belongs to their ensemble.
	Config     *config.Config
	ConfigPath string // empty for the server in ./troupe-data
}

// findCandidates applies the precedence in the package's comment.
func findCandidates(ctx context.Context) (candidates, error) {
	if servers := os.Getenv(remote.ServerVariable); servers != "" {
		return findAmong(ctx, servers)
	}
	if path := os.Getenv(remote.ConfigVariable); path != "" {
		cfg, _, err := LoadAsAnyUser(ctx, path)
		if err != nil {
			return candidates{}, output.Errorf(output.InvalidConfig, "$%s: %w", remote.ConfigVariable, err)
		}
		return candidates{Config: cfg, ConfigPath: path}, nil
	}
	hasQuickStartData := false
	if cfg, err := config.LoadPartial(""); err == nil {
		if isRunning(&cfg) {
			return candidates{Config: &cfg}, nil
		}
		_, err = os.Stat(cfg.DataDir)
		hasQuickStartData = err == nil
	}
	cfg, _, err := LoadAsAnyUser(ctx, packagedConfigPath)
	if err != nil { // most machines have no such file
		return candidates{}, nil
	}
	packaged := candidates{Config: cfg, ConfigPath: packagedConfigPath}
	running := isRunning(cfg)
	switch {
	case running && listensAt(ctx, cfg, quickStartServer):
		return packaged, nil
	case acceptsConnections(ctx, quickStartServer), !running && hasQuickStartData:
		return candidates{}, nil
	}
	return packaged, nil
}

// findAmong looks for a server on this machine that belongs to the given servers' ensemble, and prefers a running one.
// Only that server's socket and files are within reach, because admin ports listen on loopback by default.
func findAmong(ctx context.Context, servers string) (candidates, error) {
	found := candidates{Servers: servers}
	addresses, err := parseServerVariable(servers)
	if err != nil {
		return found, err
	}
	paths := []string{"", packagedConfigPath}
	if path := os.Getenv(remote.ConfigVariable); path != "" {
		paths = []string{path}
	}
	for _, path := range paths {
		cfg, _, err := LoadAsAnyUser(ctx, path)
		if err != nil {
			continue // the addresses suffice for a command that needs no zoo.cfg, and the others say that they have none
		}
		running := isRunning(cfg)
		isUnused := path == "" && !running // the defaults always load
		if isUnused || !isInEnsemble(ctx, cfg, addresses) {
			continue
		}
		found.Config = cfg
		found.ConfigPath = path
		if running {
			break
		}
	}
	return found, nil
}

// isRunning reports whether a server is known to run in cfg's data directory.
func isRunning(cfg *config.Config) bool {
	_, running, err := datadir.LockHolder(cfg.DataDir)
	return err == nil && running
}

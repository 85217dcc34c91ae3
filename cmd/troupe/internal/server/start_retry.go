package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall"
	"time"

	"troupe/actors"
	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/ports"
	"troupe/cmd/troupe/internal/migration/retire"
	"troupe/cmd/troupe/internal/migration/zkprocess"
	"troupe/persistence"
)

const (
	// dnsTimeout is how long the server's own host name may fail to resolve, as it can while the machine boots.
	dnsTimeout = 20 * time.Second
	// bindTimeout is how long a port may stay in use: the kernel releases a killed process's file locks slightly before
	// its ports.
	bindTimeout = 2 * time.Second
	// bindRetryInterval is shorter than the pause of a service that keeps restarting.
	bindRetryInterval = 100 * time.Millisecond
	dnsRetryInterval  = time.Second
)

var errZooKeeperRuns = errors.New("ZooKeeper still runs on the data that this server would import")

// startUnlessZooKeeperRuns refuses an import that would lack ZooKeeper's next write. Only a common port would prevent that otherwise.
func startUnlessZooKeeperRuns(cfg *config.Config, o actors.Options) (*actors.Server, error) {
	if errors.Is(persistence.CheckNoZooKeeperData(cfg.DataDir, cfg.DataLogDir), persistence.ErrUnimportedZooKeeperData) {
		if old, runs := zkprocess.FindByDataDir(cfg.DataDir); runs {
			return nil, fmt.Errorf("%w, as process %d: stop it first. For a rehearsal, use a copy of its directories", errZooKeeperRuns, old.PID)
		}
	}
	return actors.Start(cfg, o)
}

// start starts the server, retrying while its host name does not resolve or a port is in use. The zoo.cfg path is used
// only in error messages.
func start(ctx context.Context, path string, cfg *config.Config, o actors.Options) (*actors.Server, error) {
	hasTakenOver := sync.OnceValue(func() bool { return retire.HasTakenOver(cfg) })
	// Such a ZooKeeper may accept writes while it has the port. Only another start looks for those.
	originalCanServe := sync.OnceValue(func() bool { return retire.OriginalCanServe(cfg) })
	for begun, warned := time.Now(), false; ; {
		s, err := startUnlessZooKeeperRuns(cfg, o)
		timeout, interval, why := bindTimeout, bindRetryInterval, "a port is in use; retrying in case its process is shutting down"
		isInUse := errors.Is(err, syscall.EADDRINUSE)
		switch {
		case isInUse && hasTakenOver() && !originalCanServe():
			timeout = retire.PortWait
		case isInUse:
		case errors.Is(err, errZooKeeperRuns):
			why = "ZooKeeper runs on this data directory; retrying in case it is shutting down"
		case errors.As(err, new(*net.DNSError)):
			timeout, interval, why = dnsTimeout, dnsRetryInterval, "cannot resolve this server's own host name yet; retrying"
		default:
			return s, err
		}
		switch {
		case time.Since(begun) <= timeout:
		case isInUse && hasTakenOver():
			return nil, cmp.Or(retire.CheckOwnClientPorts(ctx, cfg), ports.ExplainInUse(err, cfg, path))
		case isInUse:
			return nil, ports.ExplainInUse(err, cfg, path)
		default:
			return nil, err
		}
		if !warned {
			warned = true
			o.Log.Warn().Str("code", "start_retry").Err(err).Dur("patience_ms", timeout).Msg(why)
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(interval):
		}
	}
}

package entrypoint

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"troupe/actors/config"
	"troupe/actors/ensemble/reason"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/containers/imageconfig"
)

// healthcheck replaces healthcheck.sh of Bitnami's image. It checks liveness, so a server without a leader passes.
func healthcheck(ctx context.Context, configPath string, out, errs io.Writer) int {
	within, err := time.ParseDuration(strings.TrimSpace(os.Getenv("ZOO_HC_TIMEOUT")) + "s")
	if err != nil || within <= 0 {
		within = 5 * time.Second
	}
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	cfg, err := daemon.LoadInUse(ctx, configPath)
	if err == nil {
		err = cmp.Or(daemon.Ping(ctx, cfg), checkRootACL(cfg))
	}
	if err != nil {
		output.PrintError(errs, err)
		fmt.Fprintln(out, "Zookeeper healthcheck failed.")
		return 1
	}
	fmt.Fprintln(out, "Zookeeper healthcheck succeeded")
	return 0
}

// checkRootACL fails while the root ACL is not restricted. A server passes while it only waits for a leader, and admits
// no client meanwhile. Its peers may wait for its health, by Compose's depends_on or a StatefulSet's OrderedReady, and
// Bitnami's chart would restart it.
func checkRootACL(cfg *config.Config) error {
	if !imageconfig.RootACLPending(cfg.DataDir) {
		return nil
	}
	status := daemon.Status(cfg.DataDir)
	mayWait := cfg.Ensemble() || os.Getenv("KUBERNETES_SERVICE_HOST") != ""
	switch {
	case status.Text == "":
		return imageconfig.ErrRootACLPending
	case mayWait && status.Code != reason.RootACLPending.Code():
		return nil
	}
	return status
}

// Package onlinerepair asks a running server to rewrite its damaged or lost files from memory.
package onlinerepair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"troupe/actors/config"
	"troupe/actors/ensemble/reason"
	"troupe/actors/telemetry/event"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/persistence"
	"troupe/wire/ctxtime"
)

const (
	// rewriteAcceptTimeout is how long a running server may take to notice the request for a rewrite.
	rewriteAcceptTimeout = 10 * time.Second
	// ResumeTimeout is how long the command waits for a running server to continue after the repair.
	ResumeTimeout = 30 * time.Second
	// rewriteTimeout is how long the command waits for the rewrite.
	rewriteTimeout = 10 * time.Minute
)

// FromMemory asks the running server to rewrite its files, and waits until it has. It reports whether the server
// has accepted the request, which one that is not serving from its files does not.
func FromMemory(ctx context.Context, cfg *config.Config, out io.Writer) (accepted bool, err error) {
	request, err := persistence.RequestRewrite(cfg.DataDir, cfg.DataLogDir)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, request.Withdraw()) }()
	for began := time.Now(); !request.Done(); {
		switch status := daemon.Status(cfg.DataDir); {
		case !request.Accepted() && (time.Since(began) > rewriteAcceptTimeout || status.Code == reason.DiskDamaged.Code()):
			return false, nil
		case time.Since(began) > rewriteAcceptTimeout && request.Failed(),
			time.Since(began) > rewriteTimeout, ctxtime.Sleep(ctx, target.PollInterval) != nil:
			return true, fmt.Errorf("the running server has not rewritten its files: %s", cmp.Or(status.Text, "see its log"))
		}
	}
	fmt.Fprintln(out, "The running server has rewritten its files from memory. No write is lost.")
	RecordRepair(cfg, "rewritten from memory; no write is lost", out)
	return true, nil
}

// RecordRepair leaves the repair for the server's event history. The repair stands even if that fails.
func RecordRepair(cfg *config.Config, detail string, out io.Writer) {
	if err := event.RecordOffline(cfg.DataDir, event.DiskRepairedByOperator, detail); err != nil {
		fmt.Fprintf(out, "warning: %v\n", err)
	}
}

package backupcmd

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/server/serverlog"
)

// runContinuously takes a backup at every interval until SIGINT or SIGTERM.
func (f *backupFlags) runContinuously(cmd *cobra.Command, every time.Duration, id *remote.Identity) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	signal.Ignore(syscall.SIGHUP) // every backup reads the configuration anyway
	level, err := f.log.ResolveLevel()
	if err != nil {
		return err
	}
	log, err := serverlog.Open("", cmd.ErrOrStderr(), level)
	if err != nil {
		return err
	}
	defer log.Flush()
	if err := backup.CheckLocation(f.options.Destination); err != nil {
		return output.WithCode(output.InvalidConfig, err)
	}
	c := backup.NewScheduler(every, log.Logger)
	if f.metrics != "" {
		listener, err := net.Listen("tcp", f.metrics)
		if err != nil {
			return output.WithCode(output.InvalidConfig, fmt.Errorf("--metrics-address: %w", err))
		}
		const timeout = 10 * time.Second
		server := &http.Server{Handler: c.Handler(), ReadTimeout: timeout, WriteTimeout: timeout, IdleTimeout: 2 * time.Minute}
		defer server.Close()
		go func() {
			if err := server.Serve(listener); err != http.ErrServerClosed {
				log.Error().Str("code", "backup_metrics_failed").Err(err).Msg("the metrics endpoint of the continuous backup has failed; backups continue")
			}
		}()
	}
	f.options.Interval = every
	f.store.OnConnect = func(endpoint, identity string) {
		log.Info().Str("code", "backup_s3_identity").Str("endpoint", endpoint).Str("identity", identity).Msg("the backup uses this S3 endpoint and identity")
	}
	open := func() (*backup.Store, error) { return f.store.Open(ctx, f.options.Destination, io.Discard) }
	c.Run(ctx, f.options.Destination, open, func(ctx context.Context, store *backup.Store) (*backup.Result, error) {
		f.options.Store = store
		current, err := f.target.Connection.Reload(id)
		if err != nil {
			return nil, err
		}
		done, err := f.takeBackup(ctx, current)
		if err == nil {
			f.options.ForceSnapshot = false
		}
		return done, err
	})
	return nil
}

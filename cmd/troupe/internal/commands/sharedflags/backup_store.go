package sharedflags

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/data/backup/s3"
)

// Store are the flags of every command that reads or writes a backup.
type Store struct {
	s3.Options
	Timeline backup.TimelineFlag
}

// Bind adds the flags of a command that reads a backup.
func (f *Store) Bind(cmd *cobra.Command) {
	cmd.Flags().Var(&f.Timeline, "timeline", "the backup's timeline if it has several: a number from 'troupe backup list', or latest")
	f.BindS3(cmd)
}

func (f *Store) BindS3(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.AllowHTTP, "s3-allow-http", false, "allow plain HTTP to a remote $AWS_ENDPOINT_URL")
	cmd.Flags().BoolVar(&f.AllowInstanceMetadata, "s3-instance-metadata", false,
		"take credentials from EC2's instance metadata service if the environment has none")
	cmd.Flags().BoolVar(&f.VirtualHost, "s3-virtual-host", false, "put the bucket into the host name of $AWS_ENDPOINT_URL instead of its path")
}

// Open opens the backup in a directory or at an S3 URL. If errs is a terminal, the store shows its progress there.
// The S3 endpoint and identity in use go there too, unless OnConnect is set.
func (f *Store) Open(ctx context.Context, location string, errs io.Writer) (*backup.Store, error) {
	o := f.Options
	if o.OnConnect == nil {
		o.OnConnect = func(endpoint, identity string) { output.Notef(errs, "using %s with %s", endpoint, identity) }
	}
	store, err := backup.Open(ctx, location, o)
	if err != nil {
		return nil, output.WithCode(output.InvalidConfig, err)
	}
	store.Progress, store.Timeline = progress.New(errs), f.Timeline
	return store, nil
}

// ParseMoment parses --zxid and --time.
func ParseMoment(zxid, when string) (at backup.RecoveryTarget, err error) {
	if zxid != "" {
		at.Zxid, err = backup.ParseZxid(zxid)
	}
	if err = errors.Join(err, parseTime(when, &at.Time)); zxid != "" && when != "" {
		err = errors.New("--zxid and --time cannot be combined")
	}
	if err != nil {
		return at, output.WithCode(output.Usage, err)
	}
	return at, nil
}

func IsBackup(location string) bool { return backup.IsURL(location) || backup.IsBackupDir(location) }

// parseTime parses the value of a time flag and stores the result. An empty value is ignored.
func parseTime(text string, to *time.Time) (err error) {
	if text != "" {
		*to, err = output.ParseTime(text)
	}
	return err
}

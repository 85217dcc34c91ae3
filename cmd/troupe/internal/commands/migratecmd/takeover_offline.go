package migratecmd

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/cmd/troupe/internal/migration/inplace"
	"troupe/cmd/troupe/internal/migration/retire"
)

// forMachine returns what to prepare.
func (o takeoverOptions) forMachine(oldConfig, configPath string) (inplace.Options, error) {
	options := inplace.Options{OldConfig: oldConfig, Config: configPath, QuorumPort: o.quorumPort,
		DataDir: o.dataDir, DataLogDir: o.dataLogDir, DryRun: o.dryRun, JVMFlags: o.jvmFlags, AcceptsDataLoss: o.acceptLoss}
	var err error
	for _, dir := range []*string{&options.DataDir, &options.DataLogDir} {
		if *dir != "" && err == nil {
			*dir, err = filepath.Abs(*dir)
		}
	}
	return options, err
}

func (o takeoverOptions) runOffline(cmd *cobra.Command, configPath string) error {
	options, optionsErr := o.forMachine(o.offline, configPath)
	service, err := retire.FindService(cmd.Context(), o.offline)
	if err := errors.Join(optionsErr, err); err != nil {
		return fmt.Errorf("nothing has changed: %w", err)
	}
	return inplace.PrepareOffline(cmd.Context(), options, service, progress.New(cmd.ErrOrStderr()), cmd.OutOrStdout())
}

// checkStart fails only with proof, because it decides whether the service starts.
func checkStart(cmd *cobra.Command, configPath string) error {
	err := inplace.CheckStartAsRoot(cmd.Context(), configPath)
	if errors.Is(err, inplace.ErrUnverified) {
		output.Warnf(cmd.ErrOrStderr(), "%v", err)
		return nil
	}
	return err
}

// reportCopied is the dry run between --offline and the server's first start.
func reportCopied(cmd *cobra.Command, configPath string) error {
	next, err := inplace.OfflineNext(cmd.Context(), configPath)
	if err == nil {
		fmt.Fprintln(cmd.OutOrStdout(), "ZooKeeper's data are copied. Next, once ZooKeeper is stopped on all machines:", next)
	}
	return err
}

package migratecmd

import (
	"context"
	"errors"
	"fmt"
	"io"

	"troupe/actors/ensemble/apache"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/migration/inplace"
	"troupe/cmd/troupe/internal/migration/retire"
)

// runPrepare prepares this machine. Only a dry run fails because of the other machines.
func (o takeoverOptions) runPrepare(ctx context.Context, configPath string, out io.Writer) (*inplace.Report, error) {
	options, err := o.forMachine(o.prepare, configPath)
	if err != nil {
		return nil, err
	}
	report, err := inplace.Prepare(ctx, options, out)
	if err != nil {
		return nil, err
	}
	if o.dryRun {
		fmt.Fprintln(out, "Nothing has changed.")
		return report, report.Print(out)
	}
	if err := report.Print(out); err != nil {
		fmt.Fprintf(out, "Warning: %v\nRestart nothing until 'troupe takeover%s --dry-run' says that it is safe.\n", err, output.ConfigArgument(configPath))
	}
	return report, nil
}

// reportStage is the dry run of an in-place migration. It adds the local server's checks to the state of the machines.
func reportStage(ctx context.Context, c *target.ConfigFile, out io.Writer) (*inplace.Report, error) {
	report, err := inplace.Survey(ctx, c.Path)
	if err != nil {
		return nil, err
	}
	if !inplace.IsPrepared(c.Path) {
		return report, report.Print(out)
	}
	cfg, err := c.LoadInUse()
	if err != nil {
		return nil, err
	}
	if _, err := earlierOutcome(cfg); errors.Is(err, apache.ErrTakeoverInProgress) || errors.As(err, new(uncertainError)) {
		report.Problems = append(report.Problems, err.Error())
	}
	if report.Local().Stage == inplace.Done && len(report.Problems) == 0 && !report.Has(inplace.TakenOver) {
		o := takeoverOptions{cutover: !report.Has(inplace.ToDo), onlyWarnings: true}
		if err := o.checkPreconditions(ctx, cfg, out); err != nil {
			report.Problems = append(report.Problems, err.Error())
		}
	}
	if retire.IsFinished(cfg) {
		if retire.PrintState(ctx, cfg, out) && report.Next != "" {
			report.Next = "on each other machine, unless that is done: " + finishCommand(cfg.File)
		}
	}
	return report, report.Print(out)
}

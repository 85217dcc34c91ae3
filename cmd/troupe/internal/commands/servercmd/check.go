package servercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"troupe/actors/clientconn/gateway"
	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/data/memory"
	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/logreplay"
	"troupe/actors/ensemble/members"
	"troupe/actors/ensemble/reason"
	"troupe/actors/ensemble/repair"
	"troupe/actors/ensemble/replica"
	"troupe/actors/sys/fstab"
	"troupe/cluster/health"
	"troupe/cluster/origin"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/serviceuser"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/containers/entrypoint"
	"troupe/cmd/troupe/internal/containers/imageconfig"
	"troupe/cmd/troupe/internal/migration/inplace"
	"troupe/cmd/troupe/internal/server/connectivity"
	"troupe/cmd/troupe/internal/server/onlinerepair"
	"troupe/cmd/troupe/internal/server/serverlog"
	"troupe/persistence"
	"troupe/persistence/unlocked"
)

const checkHelp = `Validate a zoo.cfg and the files that it refers to, as a server does at startup,
and print warnings and errors. The check changes nothing, and is safe while the
server is running. Before an upgrade, run it with the new binary: it also lists
the settings that the new release treats more strictly.

The check runs startup recovery on a read-only view of the data files, and checks
the free disk space and the ports. If the checkpoint is larger than 16 MiB, it
only verifies the checksums of the data read at startup, and reports what it
skipped. With --full, it also reads the whole transaction log and builds the tree,
which takes as much memory as a server.

The check also resolves the members' host names, and tests the TLS stores, the
keytab and the CLI's certificate (CLIENT_JVMFLAGS) with local handshakes. These
tests take at most 5 seconds, and produce only warnings. Run by root, the check
also warns of files that the server's user cannot access. That is the user of the
running server, or else of the package's unit, or else the owner of dataDir. The
check also names each path that an installed package of ZooKeeper controls.

For backups to S3, the check reads the AWS settings of this shell, and those of a
backup.env beside the zoo.cfg. It runs no credential_process, and sends no request.

The exit status is 0 if a server would start, with or without warnings, and 1 if
not. An address that cannot be bound is only a warning, because the server may
run on another machine or as another user. An ensemble member with damaged files
starts, and repairs itself before it serves. With --json, "outcome" is "start",
"repair" or "refuse", and predicts a start on this machine as this user.`

const checkExample = `  troupe check zoo.cfg
  troupe check --full --json zoo.cfg
  troupe check zoo.cfg && troupe restart zoo.cfg`

// The outcomes of a start, as 'troupe check' predicts them.
const (
	wouldStart  = "start"
	wouldRepair = "repair"
	wouldRefuse = "refuse"
)

// checkReport is the result of 'troupe check', and its output with --json.
type checkReport struct {
	output.Result
	Outcome     string   `json:"outcome"`
	Damage      string   `json:"damage,omitempty"` // includes damage that a start would not notice
	Warnings    []string `json:"warnings"`
	Notes       []string `json:"notes"`
	NotVerified []string `json:"not_verified"`

	MembershipSource health.MembershipSource `json:"membership_source,omitempty"`

	deniedUser string // the server's user, if root runs the check and that user lacks access to a file
	unbindable bool   // this machine or user cannot listen at an address that the server needs

	out, errs io.Writer // writers for the text output: notes go to out, warnings to errs
}

func newCheck() *cobra.Command {
	var c target.ConfigFile
	var full, asJSON bool
	cmd := &cobra.Command{
		Use:         "check",
		Short:       "Check a zoo.cfg and the data files, and report whether a server would start",
		Long:        checkHelp,
		Example:     checkExample,
		Annotations: entrypoint.ChecksConfig.Annotations(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			r := &checkReport{Outcome: wouldStart, NotVerified: []string{}, out: cmd.OutOrStdout(), errs: cmd.ErrOrStderr()}
			if asJSON {
				return r.printJSON(cmd.Context(), &c, full)
			}
			if err := r.check(cmd.Context(), &c, full); err != nil {
				return err
			}
			if len(r.NotVerified) > 0 {
				fmt.Fprintf(r.out, "Not verified: %s. 'troupe check --full' verifies everything.\n", strings.Join(r.NotVerified, "; "))
			}
			switch {
			case r.unbindable:
				fmt.Fprintln(r.out,
					"A server would not start on this machine as this user, because it cannot listen at its address. Nothing else prevents a start.")
			case r.deniedUser != "":
				fmt.Fprintf(r.out, "A server would not start as the user %s, who lacks access to the files above. Nothing else prevents a start.\n",
					r.deniedUser)
			case r.Outcome == wouldRepair:
				fmt.Fprintln(r.out,
					"A server would repair itself before it serves: from its own files if every write can be read, or else from a healthy quorum.")
			default:
				fmt.Fprintln(r.out, "A server would start with it.")
			}
			return nil
		},
	}
	c.Bind(cmd)
	cmd.Flags().BoolVar(&full, "full", false, "verify all data, however large")
	output.BindJSON(cmd, &asJSON)
	return cmd
}

// check runs all checks, and returns the error with which the server would fail to start, or nil.
func (r *checkReport) check(ctx context.Context, c *target.ConfigFile, full bool) error {
	if err := r.checkMigration(ctx, c); err != nil {
		return err
	}
	if cfg, err := c.LoadPartial(); err == nil {
		if lost := onlinerepair.FindLostFiles(ctx, daemon.InUse(cfg)); lost != nil {
			r.Damage = lost.Status().Text
			return output.WithCode(dataDamaged, lost)
		}
		if err := daemon.CheckDirsUnchanged(cfg); err != nil {
			return output.WithCode(output.InvalidConfig, serverlog.TranslateConfigKeys(cfg, err))
		}
	}
	cfg, warnings, err := c.Load()
	serverlog.PrintWarnings(r.errs, warnings)
	if err != nil {
		return err
	}
	if err := r.checkConfig(ctx, c, cfg, full); err != nil {
		return serverlog.TranslateConfigKeys(cfg, err)
	}
	return nil
}

func (r *checkReport) checkConfig(ctx context.Context, c *target.ConfigFile, cfg *config.Config, full bool) error {
	r.checkLeftovers(cfg)
	if err := checkDirs(cfg); err != nil {
		return err
	}
	if err := checkWritable(cfg, unix.Access); err != nil {
		return err
	}
	if err := errors.Join(r.checkServiceUser(cfg, imageconfig.HandoverOf(ctx)), daemon.CheckSandbox(cfg)); err != nil {
		return err
	}
	if datadir.RestoreActivationPending(cfg) {
		r.NotVerified = append(r.NotVerified, "the data files, because the server would first finish an interrupted restore")
	} else {
		// ErrDamaged concerns the server's own data files, which checkData examines next.
		if err := r.checkZooKeeper(c, cfg); err != nil && !errors.Is(err, persistence.ErrDamaged) {
			return err
		}
		if err := r.checkData(cfg, full); err != nil {
			return err
		}
	}
	if err := r.checkPorts(ctx, cfg); err != nil {
		return err
	}
	if err := logreplay.CheckSoleVoterData(cfg); err != nil {
		fmt.Fprintf(r.errs, "warning: this server would be unavailable, unless a reconfig has changed the membership: %v\n", err)
	}
	compareLists(cfg, r.errs)
	r.checkFormerSize(cfg)
	r.checkFormerMember(cfg)
	r.checkS3(ctx, c.Path)
	if warning := memory.LowLimitWarning(); warning != "" {
		fmt.Fprintf(r.errs, "warning: %s\n", warning)
	}
	checkDescriptors(cfg, gateway.MaxClientSockets(cfg), r.errs)
	advice := c.Loader.LintWarnings(c.Path)
	serverlog.PrintWarnings(r.errs, advice)
	if connectivity.Check(ctx, c.Path, cfg, net.DefaultResolver.LookupHost, r.errs) {
		r.unbindable = true
	}
	return nil
}

// checkServiceUser warns of the files that root can access, but the user who runs the server cannot. It returns an error if the
// package's service could not write its data. For any other server, the user is only a guess.
func (r *checkReport) checkServiceUser(cfg *config.Config, handover *imageconfig.Handover) error {
	u := serviceuser.Of(cfg)
	if u == nil {
		return nil
	}
	_, isService := daemon.PackageService(cfg.File)
	needsHandover := false
	isGranted := func(path string, mode uint32) bool {
		granted := handover.Grants(path, mode)
		needsHandover = needsHandover || granted
		return granted
	}
	u.WillRead = func(path string) bool { return isGranted(path, unix.R_OK) }
	problems := u.Unreadable(cfg)
	access := func(path string, mode uint32) (err error) {
		u.Do(func() { err = serviceuser.TryWriting(path) })
		isChownedByUnit := isService && fstab.IsBelow(path, inplace.PackageDataDir) && !u.Owns(inplace.PackageDataDir+"/.")
		if errors.Is(err, fs.ErrPermission) && (isChownedByUnit || isGranted(path, mode)) {
			return nil
		}
		return err
	}
	var refusal error
	if isService {
		if err := cmp.Or(checkWritable(cfg, access), checkDirsWritable(cfg, access)); err != nil {
			refusal = fmt.Errorf("a server would not start as the user %s, who cannot %w; make that user the owner", u.Name, err)
		}
	} else if err := checkWritable(cfg, access); errors.Is(err, fs.ErrPermission) {
		problems = append(problems, fmt.Sprintf("the server's user, %s, cannot %v", u.Name, err))
	}
	if needsHandover {
		fmt.Fprintln(r.out, "The container's entry point would first give the server's files to the server's user. A start script has to do that itself.")
	}
	for _, text := range problems {
		r.deniedUser = u.Name
		fmt.Fprintf(r.errs, "warning: %s\n", text)
	}
	return refusal
}

// checkDirsWritable returns an error unless the data directories can be written, or created.
func checkDirsWritable(cfg *config.Config, access func(path string, mode uint32) error) error {
	return datadir.ForEachDir(cfg, func(_, dir string) error {
		err := access(dir, unix.W_OK)
		for errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
			dir = filepath.Dir(dir)
			err = access(dir, unix.W_OK)
		}
		if err != nil {
			return &fs.PathError{Op: "write to", Path: dir, Err: err}
		}
		return nil
	})
}

// printJSON checks, and prints the whole report as one JSON object.
func (r *checkReport) printJSON(ctx context.Context, c *target.ConfigFile, full bool) error {
	var notes, warnings strings.Builder
	out := r.out
	r.out, r.errs = &notes, &warnings
	err := r.check(ctx, c, full)
	if err != nil {
		err = output.WithConfigCode(config.ExplainPermission(err))
		r.Outcome = wouldRefuse
	}
	if r.unbindable {
		r.Outcome = wouldRefuse
	}
	if errors.Is(err, persistence.ErrDamaged) {
		r.Damage, err = repair.DescribeDamage(err), output.WithCode(dataDamaged, err)
	}
	r.Result, r.Notes, r.Warnings = output.ResultOf(err), splitMessages(notes.String()), splitMessages(warnings.String())
	if err := output.PrintJSON(out, r); err != nil || r.OK {
		return err
	}
	return output.ErrFailed
}

// dataDamaged is the JSON error code for a start that damaged or missing data files would prevent.
const dataDamaged output.ErrorCode = "DataDamaged"

// splitMessages splits text into messages. An indented line continues the previous message.
func splitMessages(text string) []string {
	all := []string{}
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		if strings.HasPrefix(line, " ") && len(all) > 0 {
			all[len(all)-1] += "\n" + line
		} else {
			all = append(all, strings.TrimPrefix(line, "warning: "))
		}
	}
	return all
}

// checkDescriptors warns if the file descriptor limit leaves room for only a few client connections.
func checkDescriptors(cfg *config.Config, sockets int, errs io.Writer) {
	const usual = 1000
	if sockets > 0 && sockets < cmp.Or(cfg.MaxCnxns, usual) {
		fmt.Fprintf(errs,
			"warning: with this shell's ulimit -n, a server accepts only %d client connections; it reserves the other descriptors for storage and peers\n",
			sockets)
	}
}

// compareLists warns about differences between the server.N lines of zoo.cfg and the membership stored on disk.
func compareLists(cfg *config.Config, errs io.Writer) {
	if warning := members.CheckEditedVoters(cfg); warning != "" {
		fmt.Fprintf(errs, "warning: %s\n", cfg.WithFileKeyNames(warning))
	}
	differences, err := members.DiffStoredMembership(cfg)
	if err != nil { // only a warning: the server starts without reading the stored copy
		fmt.Fprintf(errs, "warning: cannot read the stored membership: %v\n", err)
	}
	for _, d := range differences {
		fmt.Fprintf(errs, "warning: %s\n  %s\n", cfg.WithFileKeyNames(d.Text), strings.Join(d.Lines, "\n  "))
	}
}

// checkDirs returns an error if a start could not create or write the data directories. It creates nothing.
func checkDirs(cfg *config.Config) error {
	if !cfg.DataDirAutocreate {
		return datadir.Create(cfg)
	}
	return datadir.ForEachDir(cfg, checkDirUsable)
}

// checkOldData checks the Apache ZooKeeper data in the data directories, which a start would import.
func checkOldData(cfg *config.Config, out, errs io.Writer) error {
	if err := importer.CheckNoWritesSinceExport(cfg, persistence.Options{}); err != nil {
		return err
	}
	if emptied, err := importer.IsEmptied(cfg, persistence.Options{}); err != nil {
		return err
	} else if emptied && cfg.Ensemble() {
		fmt.Fprintln(out, "It has imported the Apache ZooKeeper files in its dataDir before. It would wait for the other servers, "+
			"start empty if one of them has data, and import the files again only if all are empty.")
		return nil
	}
	tree, znodes, err := importer.CheckImport(cfg, persistence.Options{}, output.ProblemLog(errs))
	if tree != nil {
		fmt.Fprintf(out, "It would take over the data of an Apache ZooKeeper: %d znodes and %d sessions at zxid %v.\n",
			znodes, tree.Counts().Sessions, tree.AppliedZxid())
		if cfg.Ensemble() && origin.IsStandaloneImport(nil, tree.AppliedZxid()) {
			fmt.Fprintln(out, standaloneDataNote)
			if cfg.Gather.Enabled() {
				fmt.Fprintln(out, twoImportersNote)
			}
		}
		fmt.Fprintf(errs, "warning: after the takeover %s\n", importer.StaleDataWarning)
		warnIfRootIsClaimable(cfg, logreplay.SummarizeACLs(tree), errs)
		high, _ := tree.ReportHighCounters(true)
		warnOfExhaustedCounters(high.Counters, errs)
	}
	return err
}

// checkCopied warns if the server would be unavailable because its data were copied from an Apache ZooKeeper ensemble
// and the takeover has not completed.
func checkCopied(cfg *config.Config, errs io.Writer) error {
	copied, err := replica.CheckTakeoverIncomplete(cfg, unlocked.New().Options())
	if copied {
		fmt.Fprintf(errs, "warning: %s\n", reason.TakeoverIncomplete.Format())
	}
	return err
}

// checkDirUsable returns an error if dir cannot be created or written. The key argument is the zoo.cfg key to name in the
// error.
func checkDirUsable(key, dir string) error {
	for at := dir; ; at = filepath.Dir(at) {
		info, err := os.Stat(at)
		if errors.Is(err, fs.ErrNotExist) && at != filepath.Dir(at) {
			if target, err := os.Readlink(at); err == nil {
				return fmt.Errorf("%s=%s: %s is a symbolic link to %s, which does not exist; mount its volume, or create the directory", key, dir, at, target)
			}
			continue
		}
		if err == nil && !info.IsDir() {
			err = &fs.PathError{Op: "open", Path: at, Err: unix.ENOTDIR}
		}
		if err == nil {
			if access := unix.Access(at, unix.W_OK|unix.X_OK); access != nil {
				err = &fs.PathError{Op: "write to", Path: at, Err: access}
			}
		}
		if err != nil {
			return fmt.Errorf("%s=%s: %w", key, dir, err)
		}
		return nil
	}
}

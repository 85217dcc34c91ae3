package migratecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/actors/state"
	"troupe/actors/telemetry/event"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/migration/inplace"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/ctxtime"
)

const takeoverLong = `Take over from an Apache ZooKeeper ensemble, with its data, sessions and zxids.
No acknowledged write is lost. See 'troupe help live-migration' for a running
ensemble, and 'troupe help migration' for a stopped one.

The recommended way keeps the machines and the clients' addresses. On each
machine, --prepare derives Troupe's zoo.cfg from the running ZooKeeper, moves
ZooKeeper's client port to loopback in its zoo.cfg, and enables Troupe's service.
It restarts nothing, and --undo reverts it. At every stage, --dry-run says which
machines are done, and what to do next. When all are done, run --cutover on one.

The argument is Troupe's zoo.cfg, by default /etc/troupe/zoo.cfg. If that file
exists, --prepare and --offline keep the settings that you have added to it.
--data-dir and --data-log-dir name other directories, as on a dedicated volume.

--offline prepares a machine whose ZooKeeper is stopped. It derives Troupe's
zoo.cfg, copies the data, and records where the original is. It starts nothing,
and --undo reverts it. First run it with --dry-run while ZooKeeper runs, which
records the JVM's flags; if you cannot, give them with --jvm-flags. If ZooKeeper
writes again, Troupe's service does not start until you repeat --offline. That
needs --accept-data-loss if Troupe has writes that ZooKeeper lacks. The package's
unit runs --check-start as root, because the server's user cannot read ZooKeeper's
files.

Servers that you have configured yourself, with follow=, have two other ways:

--closed, for ZooKeeper 3.4 and later. First restart the old servers one by one,
the leader last, with a clientPort on 127.0.0.1 that no client uses. Then run
this command with the old client addresses. It checks that ZooKeeper accepts
connections at none of them.

--reconfigure, for ZooKeeper 3.5 and later with reconfigEnabled=true. Clients
may still be connected to the old servers, which stop serving by themselves.

There are three outcomes: the new ensemble has taken over, nothing has changed,
or the takeover is still in progress; --result then reports the final outcome.
Ctrl-C aborts the takeover, unless the old ensemble was already told to hand
over. If the command is run again, it first waits for a takeover in progress,
and starts another only if that has failed.

--dry-run checks every precondition of the given method, or without a method
those that all share, and changes nothing. It exits with status 0 if all hold.
After a migration, it says whether this machine is finished.

--finish ends a live or an offline migration on one machine, once its server has
taken over. It stops and masks ZooKeeper's systemd unit, replaces ZooKeeper's
version-2 by a file with which it cannot start, and removes follow=. It deletes
nothing, and is safe to repeat. --unfinish reverses it, and starts nothing.`

const takeoverExample = `  troupe takeover --prepare /etc/zookeeper/conf/zoo.cfg
  troupe takeover --dry-run
  troupe takeover --cutover
  troupe takeover --offline /etc/zookeeper/conf/zoo.cfg --dry-run
  troupe takeover --offline /etc/zookeeper/conf/zoo.cfg
  troupe takeover --finish
  troupe takeover zoo.cfg --closed old1:2181,old2:2181,old3:2181
  troupe takeover zoo.cfg --reconfigure
  troupe takeover zoo.cfg --result`

// handoverTimeout is how long the old Apache ZooKeeper ensemble may take to stop accepting writes and hand over to
// Troupe.
const handoverTimeout = 20 * time.Second

// takeoverOptions holds the flags of 'troupe takeover'.
type takeoverOptions struct {
	closed      []string
	reconfigure bool
	result      bool
	dryRun      bool
	prepare     string // ZooKeeper's zoo.cfg
	offline     string // likewise
	dataDir     string
	dataLogDir  string
	jvmFlags    string
	acceptLoss  bool
	checkStart  bool
	quorumPort  int
	undo        bool
	cutover     bool
	finish      bool
	unfinish    bool

	onlyWarnings bool // the caller prints the state of the servers itself
}

func (o takeoverOptions) hasMethod() bool { return o.cutover || o.reconfigure || len(o.closed) > 0 }

// validate returns a usage error unless the flags ask for one thing.
func (o takeoverOptions) validate() error {
	actions := 0
	for _, isSet := range []bool{o.prepare != "", o.offline != "" || o.undo, o.checkStart,
		o.cutover, len(o.closed) > 0, o.reconfigure, o.finish, o.unfinish} {
		if isSet {
			actions++
		}
	}
	switch {
	case o.result && (actions > 0 || o.dryRun):
		return output.Usagef("--result only reports the outcome of the last takeover, and cannot be combined with other flags")
	case actions > 1, actions == 0 && !o.result && !o.dryRun:
		return output.Usagef("a takeover needs exactly one of --prepare, --offline, --undo, --cutover, --closed, --reconfigure, " +
			"--finish and --unfinish: begin with --prepare and the path of ZooKeeper's zoo.cfg, or ask --dry-run for the next step")
	case o.undo && o.dryRun:
		return output.Usagef("--undo has no dry run")
	case o.unfinish && o.dryRun:
		return output.Usagef("--unfinish has no dry run")
	case o.dataDir+o.dataLogDir != "" && o.prepare+o.offline == "":
		return output.Usagef("--data-dir and --data-log-dir apply only to --prepare and --offline")
	case (o.jvmFlags != "" || o.acceptLoss) && o.offline == "":
		return output.Usagef("--jvm-flags and --accept-data-loss apply only to --offline")
	case o.quorumPort != 0 && o.prepare == "":
		return output.Usagef("--quorum-port applies only to --prepare")
	case o.quorumPort < 0 || o.quorumPort > 65535:
		return output.Usagef("--quorum-port is %d; want a port from 1 to 65535", o.quorumPort)
	}
	return nil
}

func (o takeoverOptions) request() apache.TakeoverRequest {
	return apache.TakeoverRequest{Reconfigure: o.reconfigure, ClosedOldClientAddrs: o.closed, InPlace: o.cutover, Deadline: time.Now().Add(handoverTimeout)}
}

// takeoverResult is the output of 'troupe takeover --json'.
type takeoverResult struct {
	TakenOver bool          `json:"taken_over"`    // false before the cutover
	Zxid      adminapi.Zxid `json:"zxid,omitzero"` // the old ensemble's last, if this server knows it

	*inplace.Report // of --prepare and --dry-run, in an in-place migration
}

func newTakeover() *cobra.Command {
	var c target.ConfigFile
	var o takeoverOptions
	var result takeoverResult
	cmd := &cobra.Command{
		Use:     "takeover",
		Short:   "Take over from a running or stopped Apache ZooKeeper ensemble",
		Long:    takeoverLong,
		Example: takeoverExample,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if err := o.validate(); err != nil {
				return err
			}
			if c.Path == "" && !config.IsSetInEnvironment("follow") { // otherwise a server without a zoo.cfg follows nothing
				c.Path = inplace.PackageConfig
			}
			if o.checkStart {
				return checkStart(cmd, c.Path)
			}
			if o.finish || o.unfinish {
				err = o.runFinish(cmd.Context(), &c, cmd.OutOrStdout())
				result.TakenOver = o.finish && err == nil
				return err
			}
			if err := o.checkNotReturned(cmd.Context(), &c); err != nil {
				return err
			}
			switch {
			case o.prepare != "":
				result.Report, err = o.runPrepare(cmd.Context(), c.Path, cmd.OutOrStdout())
				return err
			case o.undo:
				return inplace.Undo(cmd.Context(), c.Path, cmd.OutOrStdout())
			case o.offline != "":
				return o.runOffline(cmd, c.Path)
			case o.dryRun && !o.hasMethod():
				if cfg, found := migratedConfig(&c); found {
					err = reportMigrated(cmd.Context(), cfg, cmd.OutOrStdout())
					result.TakenOver = err == nil
					return err
				}
				if inplace.HasRecord(c.Path) && !inplace.IsPrepared(c.Path) {
					return reportCopied(cmd, c.Path)
				}
				result.Report, err = reportStage(cmd.Context(), &c, cmd.OutOrStdout())
				if !errors.Is(err, inplace.ErrNotInPlace) {
					result.TakenOver = err == nil && result.Has(inplace.TakenOver)
					return err
				}
			case o.cutover && !inplace.IsPrepared(c.Path):
				return cmp.Or(inplace.CheckNotMistaken(c.Path), fmt.Errorf("%s is not prepared: ask --dry-run for the next step, "+
					"or use --closed or --reconfigure if you have set follow= yourself", c.Path))
			}
			cfg, err := c.LoadInUse()
			if err != nil {
				return err
			}
			if o.dryRun {
				return o.reportDryRun(cmd.Context(), cfg, cmd.OutOrStdout())
			}
			// Signals must not end the command before it has reported the takeover's state. Each blocking step handles
			// them itself.
			_, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			last, err := o.run(cmd, cfg)
			result = takeoverResult{TakenOver: true, Zxid: adminapi.Zxid(last)}
			return reportOutcome(cmd.Context(), cfg, last, err, cmd.OutOrStdout())
		},
	}
	c.Bind(cmd)
	cmd.Flags().Lookup("config").Usage = "path of Troupe's zoo.cfg (default $TROUPE_CONFIG, or else " + inplace.PackageConfig + ")"
	cmd.Flags().StringVar(&o.prepare, "prepare", "", "derive both servers' files from the running ZooKeeper that has this `zoo.cfg`")
	cmd.Flags().StringVar(&o.offline, "offline", "", "copy the settings and data of the stopped ZooKeeper that has this `zoo.cfg`")
	cmd.Flags().StringVar(&o.dataDir, "data-dir", "", "with --prepare or --offline: the `directory` for Troupe's data")
	cmd.Flags().StringVar(&o.dataLogDir, "data-log-dir", "", "with --prepare or --offline: the `directory` for Troupe's transaction log")
	cmd.Flags().StringVar(&o.jvmFlags, "jvm-flags", "", "with --offline: ZooKeeper's JVM `flags`, or @FILE, or none, or recorded if a restart has not changed them")
	cmd.Flags().BoolVar(&o.acceptLoss, "accept-data-loss", false, "with --offline: replace Troupe's data, even if they have writes that ZooKeeper lacks")
	cmd.Flags().BoolVar(&o.checkStart, "check-start", false, "fail if ZooKeeper has written since --offline; for a unit's ExecStartPre")
	cmd.Flags().IntVar(&o.quorumPort, "quorum-port", 0, "with --prepare: Troupe's quorum port, the same on all machines (default: the one after ZooKeeper's)")
	cmd.Flags().BoolVar(&o.undo, "undo", false, "revert --prepare or --offline on this machine, after Troupe has stopped")
	cmd.Flags().BoolVar(&o.cutover, "cutover", false, "take over, once Troupe serves the clients on all prepared machines")
	cmd.Flags().BoolVar(&o.finish, "finish", false, "retire ZooKeeper on this machine, after a live or an offline migration")
	cmd.Flags().BoolVar(&o.unfinish, "unfinish", false, "reverse --finish on this machine, for a rollback")
	cmd.Flags().StringSliceVar(&o.closed, "closed", nil,
		"the client addresses of all old servers, TLS ports included; ZooKeeper must not accept clients there any more")
	cmd.Flags().BoolVar(&o.reconfigure, "reconfigure", false, "remove the old servers from the ensemble with a reconfiguration")
	cmd.Flags().BoolVar(&o.result, "result", false, "report the outcome of the last takeover requested from this server")
	cmd.Flags().BoolVar(&o.dryRun, "dry-run", false, "check the preconditions, and change nothing")
	return output.WithJSON(cmd, &result)
}

// reportDryRun checks the preconditions, including that no earlier takeover stands in the way.
func (o takeoverOptions) reportDryRun(ctx context.Context, cfg *config.Config, out io.Writer) error {
	_, err := earlierOutcome(cfg)
	switch {
	case errors.Is(err, apache.ErrTakeoverInProgress), errors.As(err, new(uncertainError)):
		return err
	case hasTakenOver(ctx, cfg):
		return cmp.Or(inplace.CheckHasMigrated(ctx, cfg), errors.New("nothing to take over: this server's ensemble has already taken over"))
	}
	if err := o.checkPreconditions(ctx, cfg, out); err != nil {
		return fmt.Errorf("a takeover would be refused: %w", err)
	}
	fmt.Fprintln(out, "The preconditions hold. Nothing has changed.")
	return nil
}

// run finishes a takeover that was begun earlier, or else begins one, and returns the old ensemble's last zxid.
func (o takeoverOptions) run(cmd *cobra.Command, cfg *config.Config) (wire.Zxid, error) {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	last, err := earlierOutcome(cfg)
	switch {
	case o.result:
	case errors.Is(err, apache.ErrTakeoverInProgress):
		fmt.Fprintln(out, "An earlier takeover has not finished: waiting for its outcome.")
		last, err = awaitEarlierOutcome(ctx, cfg)
	case err == nil: // the answer file outlives a rollback to the old ensemble, which removes the migration state
		if cut, unreadable := handedOver(cfg); unreadable != nil {
			err = uncertainError{unreadable}
		} else if cut == 0 {
			err = apache.ErrNotRequested
		}
	}
	switch {
	case err == nil, errors.Is(err, apache.ErrTakeoverInProgress), errors.As(err, new(uncertainError)):
		return last, err
	case o.result && errors.Is(err, apache.ErrNotRequested):
		return confirmNoCutover(ctx, cfg, err)
	case o.result:
		return 0, err
	}
	interrupted, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	if hasTakenOver(ctx, cfg) {
		return 0, nil
	}
	if err := o.checkPreconditions(interrupted, cfg, out); err != nil {
		return confirmNoCutover(ctx, cfg, err)
	}
	if err := event.RecordOffline(cfg.DataDir, event.TakeoverRequested, ""); err != nil {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", err)
	}
	ctx, cancel := context.WithTimeout(ctx, handoverTimeout+time.Second)
	defer cancel()
	return apache.RequestTakeover(ctx, interrupted.Done(), cfg.DataDir, o.request())
}

// uncertainError is a failure after which the old ensemble is not known to be the active one.
type uncertainError struct{ error }

// Unwrap returns the failure.
func (u uncertainError) Unwrap() error { return u.error }

// earlierOutcome returns the outcome of the last takeover that this server's files know of.
func earlierOutcome(cfg *config.Config) (wire.Zxid, error) {
	cut, err := handedOver(cfg)
	if err != nil {
		return 0, uncertainError{err}
	}
	if cut != 0 {
		return cut, nil
	}
	last, err := apache.TakeoverResult(cfg.DataDir)
	if errors.Is(err, apache.ErrOutcomeUnknown) {
		return 0, uncertainError{fmt.Errorf("%w. Leave the old servers running, and see 'troupe status' on all new servers. "+
			"If they all follow the old ensemble, remove that file and restart this server", err)}
	}
	if errors.Is(err, apache.ErrTakeoverInProgress) && !serverRuns(cfg) {
		err = fmt.Errorf("%w: the old ensemble may have handed over, and this server is down. Start it, and leave the old servers running", err)
	}
	return last, err
}

// awaitEarlierOutcome waits for a takeover in progress: for a limited time, until Ctrl-C, and while the server runs.
func awaitEarlierOutcome(ctx context.Context, cfg *config.Config) (wire.Zxid, error) {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, handoverTimeout+time.Second)
	defer cancel()
	for {
		last, err := earlierOutcome(cfg)
		if !errors.Is(err, apache.ErrTakeoverInProgress) || !serverRuns(cfg) || ctxtime.Sleep(ctx, target.PollInterval) != nil {
			return last, err
		}
	}
}

// serverRuns reports false only if the server is known to be down.
func serverRuns(cfg *config.Config) bool {
	_, running, err := daemon.LockHolderIgnoringKilled(cfg.DataDir)
	return running || err != nil
}

// confirmNoCutover returns why no takeover was begun here. One may have been requested of another server, so only a
// server that follows the old ensemble now proves that nothing has changed.
func confirmNoCutover(ctx context.Context, cfg *config.Config, why error) (wire.Zxid, error) {
	if len(cfg.Follow) == 0 {
		return 0, uncertainError{why}
	}
	switch leaderOf(ctx, cfg) {
	case oldLeader:
		return 0, why
	case ownLeader:
		return 0, nil
	}
	return 0, uncertainError{fmt.Errorf("%w. This server does not follow the old ensemble now, so it cannot tell whether a takeover "+
		"was begun on another server: leave the old servers running, and see 'troupe status'", why)}
}

// leaderKind says which ensemble's leader a migrating server has.
type leaderKind int

const (
	noLeader leaderKind = iota // or the server does not answer
	oldLeader
	ownLeader
)

// leaderOf asks the local server for its leader. Its mode alone does not always tell: the new ensemble may have
// observers too, and srvr may not be allowed.
func leaderOf(ctx context.Context, cfg *config.Config) leaderKind {
	switch mode, err := daemon.ServerMode(ctx, cfg); {
	case err != nil:
		return noLeader
	case mode == state.RoleLeader, mode == state.RoleFollower:
		return ownLeader
	case mode == state.RoleObserver && !cfg.Observer():
		return oldLeader
	}
	switch r, err := target.Of(cfg).OwnHealth(ctx); {
	case err != nil:
	case r.FollowsZooKeeper:
		return oldLeader
	case r.LeaderID != wire.Nobody:
		return ownLeader
	}
	return noLeader
}

// hasTakenOver reports whether the server's state shows the cutover, of which it has no record if it was down at the time.
func hasTakenOver(ctx context.Context, cfg *config.Config) bool {
	return len(cfg.Follow) > 0 && leaderOf(ctx, cfg) == ownLeader
}

// handedOver returns the old ensemble's last zxid if this server has seen the handover, whichever server started it,
// and otherwise 0. It returns an error if clients have written to the old ensemble since.
func handedOver(cfg *config.Config) (wire.Zxid, error) {
	known, err := metadata.LoadMigrationState(cfg.DataDir, nil)
	if err == nil && known.SplitBrainReport != "" && len(cfg.Follow) > 0 {
		err = fmt.Errorf("the takeover has finished, but a problem remains: %s", known.SplitBrainReport)
	}
	return known.CutoverZxid, err
}

// reportOutcome prints the outcome of a successful takeover, or returns that of a failed one.
func reportOutcome(ctx context.Context, cfg *config.Config, last wire.Zxid, err error, out io.Writer) error {
	switch {
	case errors.Is(err, apache.ErrTakeoverInProgress):
		return fmt.Errorf("%w; check again with 'troupe takeover --result'", err)
	case errors.As(err, new(uncertainError)), errors.Is(err, apache.ErrOutcomeUnknown):
		return err
	case err != nil:
		return fmt.Errorf("the takeover did not happen, and nothing has changed: %w", err)
	}
	if serverRuns(cfg) && !awaitLeader(ctx, cfg) {
		return fmt.Errorf("%w: the old ensemble has handed over, but the new one has no leader yet (see 'troupe status'). "+
			"Leave the old servers running: a new server may still need their last writes. Check again with 'troupe takeover --result'",
			apache.ErrTakeoverInProgress)
	}
	if last == 0 { // no record shows the cutover, only the server's mode
		if err := inplace.CheckHasMigrated(ctx, cfg); err != nil {
			return err
		}
	}
	defer fmt.Fprintln(out, "Backup jobs that copy the old servers' version-2 now get stale data: use 'troupe backup' instead.")
	if last == 0 { // the old ensemble's last zxid is unknown to a server that was down during the handover
		fmt.Fprintln(out, "Taken over.", finishAdvice(cfg.File))
		return nil
	}
	fmt.Fprintf(out, "Taken over behind zxid %v. %s\n", last, finishAdvice(cfg.File))
	return nil
}

// awaitLeader waits for a limited time, or until Ctrl-C, and reports whether the new ensemble has elected a leader.
func awaitLeader(ctx context.Context, cfg *config.Config) bool {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, handoverTimeout)
	defer cancel()
	for {
		if leaderOf(ctx, cfg) == ownLeader {
			return true
		}
		select {
		case <-ctx.Done():
			return false
		case <-time.After(50 * time.Millisecond):
		}
	}
}

package servercmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/ensemble/importer"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/internal/containers/entrypoint"
	"troupe/cmd/troupe/internal/server/serverlog"
)

const startHelp = `Start a server in the background and wait until it serves clients, or print why
it does not. For an ensemble member, the command does not wait for a quorum,
because the other servers may be started later: 'troupe status' shows when it
serves.

The server's pid is in <dataDir>/troupe_server.pid. It logs to
<dataDir>/troupe_server.log, one JSON object per line. The log is rotated at
20 MB, and the last five files are kept, compressed. SIGHUP reopens the log, for
example after logrotate. A crash report goes to <dataDir>/troupe_server.out, and
the next start moves it into the log.`

const startExample = `  troupe start zoo.cfg
  troupe start --config zoo.cfg --log-level warn`

// startResult is the output of start and restart with --json.
type startResult struct {
	PID     int    `json:"pid"`
	Ready   bool   `json:"ready"` // a member is ready before it has a quorum
	Log     string `json:"log"`
	Console string `json:"console,omitempty"`
}

// startOptions holds the flags that start and restart share.
type startOptions struct {
	target.ConfigFile
	sharedflags.Log
	wait    time.Duration
	logPath string // "" for the default in the dataDir
	result  startResult
}

func (b *startOptions) bind(cmd *cobra.Command) {
	b.ConfigFile.Bind(cmd)
	b.BindServerPorts(cmd)
	b.Log.Bind(cmd)
	cmd.Flags().DurationVar(&b.wait, "wait", time.Minute, "how long to wait for the server to serve clients")
}

func newStart() *cobra.Command {
	var b startOptions
	cmd := &cobra.Command{
		Use:         "start",
		Short:       "Start a server in the background",
		Long:        startHelp,
		Example:     startExample,
		Annotations: entrypoint.StartsServer.Annotations(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := b.check(cmd.ErrOrStderr())
			if err != nil {
				return err
			}
			return b.start(cfg, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	b.bind(cmd)
	return output.WithJSON(cmd, &b.result)
}

// check reads the configuration and prints its warnings. It fails if a server would not start, or would listen on a
// random port.
func (b *startOptions) check(errs io.Writer) (*config.Config, error) {
	if _, err := b.ResolveLevel(); err != nil {
		return nil, err
	}
	cfg, warnings, err := b.Load()
	serverlog.PrintWarnings(errs, warnings)
	if err != nil {
		return nil, err
	}
	if _, port := daemon.ClientAddress(cfg); port == 0 {
		return nil, errors.New("clientPort=0 (any free port) is not supported for a server that runs in the background, " +
			"because clients could not find the port: set a fixed port")
	}
	return cfg, nil
}

func (b *startOptions) log(cfg *config.Config) string {
	return cmp.Or(b.logPath, daemon.LogFilePath(cfg.DataDir))
}

// launch starts a background server, and waits up to --wait for it to serve clients.
func (b *startOptions) launch(cfg *config.Config) (daemon.LaunchResult, error) {
	if err := datadir.Create(cfg); err != nil {
		return daemon.LaunchResult{}, err
	}
	args, err := b.ChildArguments()
	if err != nil {
		return daemon.LaunchResult{}, err
	}
	if b.Level != "" {
		args = append(args, "--log-level", b.Level)
	}
	return daemon.Launch(b.log(cfg), b.wait, args...)
}

// start starts a background server, prints the outcome, and returns an error if the server does not become ready.
func (b *startOptions) start(cfg *config.Config, out, errs io.Writer) error {
	logPath := b.log(cfg)
	fmt.Fprint(out, "Starting troupe ... ")
	noted := importer.HasStaleDataWarningFile(cfg)
	s, err := b.launch(cfg)
	if err == nil && !s.Ready && b.wait > 0 {
		err = fmt.Errorf("the server (process %d) is still starting and does not serve clients yet: see its log, %s", s.Pid, logPath)
	}
	if err != nil {
		fmt.Fprintln(out, "FAILED TO START")
		if running, ok := errors.AsType[*datadir.AlreadyRunningError](err); ok && running.Pid > 0 {
			return fmt.Errorf("the server is already running as process %d: %w", running.Pid, datadir.ErrAlreadyRunning)
		}
		return err
	}
	b.result = startResult{PID: s.Pid, Ready: s.Ready, Log: logPath, Console: s.Console}
	at := listeningAddress(cfg)
	does := "serves on " + at
	switch {
	case !s.Ready:
		does = "is starting"
	case cfg.Ensemble():
		does = "listens on " + at
	}
	fmt.Fprintf(out, "STARTED\nProcess %d %s, its log is %s\n", s.Pid, does, logPath)
	if s.Console != "" {
		fmt.Fprintf(out, "The web console is at %s\n", s.Console)
	}
	for _, line := range otherPorts(cfg, s.Console != "") {
		fmt.Fprintln(out, line)
	}
	s.PrintWarning(errs)
	if !noted && importer.HasStaleDataWarningFile(cfg) {
		fmt.Fprintf(out, "Imported the data of Apache ZooKeeper: %s.\n", importer.StaleDataWarning)
	}
	return nil
}

// listeningAddress describes the address at which a server accepts clients.
func listeningAddress(cfg *config.Config) string {
	if cfg.Secure.Only {
		return describeBinding(cfg.TLSClientBinding())
	}
	return describeBinding(cfg.ClientPortBinding())
}

// otherPorts describes the listeners that neither listeningAddress nor the console's URL shows.
func otherPorts(cfg *config.Config, hasAdminPort bool) (lines []string) {
	add := func(isOpen bool, what string, b config.Binding) {
		if isOpen && b.Port != 0 {
			lines = append(lines, what+" listens on "+describeBinding(b))
		}
	}
	admin := cfg.AdminBinding()
	add(hasAdminPort && (membership.IsWildcard(admin.Address) || len(admin.Hosts) > 1), "The admin server", admin)
	add(!cfg.Secure.Only, "The TLS client port", cfg.TLSClientBinding())
	add(cfg.Exporter.Enabled && cfg.Exporter.Plain, "The metrics port", cfg.PrometheusBinding(cfg.Exporter.Port))
	add(cfg.Exporter.Enabled && cfg.Exporter.HTTPS != nil, "The HTTPS metrics port", cfg.PrometheusBinding(cfg.Exporter.HTTPSPort))
	return lines
}

func describeBinding(b config.Binding) string {
	hosts := b.Hosts
	if len(hosts) == 0 {
		hosts = []string{b.Address}
	}
	var all []string
	for _, host := range hosts {
		address := net.JoinHostPort(membership.HostOrWildcard(host), strconv.Itoa(b.Port))
		if membership.IsWildcard(host) {
			address += " (all interfaces)"
		}
		all = append(all, address)
	}
	return strings.Join(all, " and ")
}

package zkscript

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/ensemble/importer"
	"troupe/actors/telemetry/version"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/containers/imageconfig"
	"troupe/cmd/troupe/internal/migration/retire"
)

const serverUsage = "Usage: %s [--config <conf-dir>] {start|start-foreground|stop|version|restart|status|print-cmd}\n"

// zkServerWait is how long 'zkServer.sh start' waits for a server that recovers much data. It is well below the usual
// start timeout of a systemd unit.
const zkServerWait = 15 * time.Second

// migratedWait replaces zkServerWait after a migration. It outlasts the server's wait for a port that is in use, and the
// search for the port's holder, so that the script does not print STARTED for a server that will exit.
const migratedWait = retire.PortWait + 30*time.Second

func startWait(cfg *config.Config) time.Duration {
	if retire.HasTakenOver(cfg) {
		return migratedWait
	}
	return zkServerWait
}

// ServerPlan is what the arguments of zkServer.sh ask for.
type ServerPlan struct{ Action, ConfigPath string }

// PlanServer interprets the arguments of zkServer.sh.
func PlanServer(args []string, paths Paths) ServerPlan {
	dir := ""
	if len(args) > 1 && args[0] == "--config" {
		dir, args = args[1], args[2:]
	}
	args = append(slices.Clone(args), "", "") // pad to at least two arguments
	if dir != "" || args[1] != "" {
		paths = Paths{ConfDir: cmp.Or(dir, paths.ConfDir), File: cmp.Or(args[1], paths.File)}
	}
	return ServerPlan{Action: args[0], ConfigPath: paths.ServerConfig()}
}

// StartsServer reports whether the action starts a server.
func (p ServerPlan) StartsServer() bool {
	return slices.Contains([]string{"start", "start-foreground", "restart"}, p.Action)
}

// serverScript is a run of zkServer.sh.
type serverScript struct {
	*Script
	ServerPlan
	lookupEnv func(name string) string // looks up an environment variable as Apache's script would see it
}

// server replaces zkServer.sh.
func (s *Script) server(ctx context.Context, args []string) int {
	plan := PlanServer(args, s.Paths)
	fmt.Fprintln(s.Errs, "Using config:", plan.ConfigPath)
	script := serverScript{Script: s, ServerPlan: plan, lookupEnv: config.EnvFromStartScripts(filepath.Dir(plan.ConfigPath))}
	return script.perform(ctx)
}

func (s *serverScript) perform(ctx context.Context) int {
	switch s.Action {
	case "start":
		return s.start()
	case "stop":
		return s.stop(ctx)
	case "restart":
		return s.restart(ctx)
	case "status":
		return s.status(ctx)
	case "start-foreground":
		return s.runInForeground(ctx)
	case "version":
		fmt.Fprintln(s.Out, "Troupe, in place of Apache ZooKeeper, version", version.ReadBuild().ZooKeeperVersionString())
	case "print-cmd":
		program, err := os.Executable()
		if err != nil {
			program = s.Name
		}
		fmt.Fprintf(s.Out, "%q server --config %q\n", program, s.ConfigPath)
	default:
		fmt.Fprintf(s.Errs, serverUsage, s.Name)
	}
	return 0
}

// runInForeground runs a server in this process. It re-executes itself so that ps shows the zoo.cfg, as it does for Apache's
// server.
func (s *serverScript) runInForeground(ctx context.Context) int {
	args := []string{"server", "--config", s.ConfigPath}
	if program, err := os.Executable(); err == nil {
		// returns only on failure; the server then runs without the new command line
		_ = syscall.Exec(program, append([]string{"troupe"}, args...), os.Environ())
	}
	return s.Commands.Run(ctx, args, s.Out, s.Errs)
}

// serverLog returns the path of the log file that the environment asks for, or "".
func (s *serverScript) serverLog() string {
	dir := s.lookupEnv("ZOO_LOG_DIR")
	if dir == "" {
		return ""
	}
	usual := "zookeeper-" + s.lookupEnv("USER") + "-server-" + s.lookupEnv("HOSTNAME") + ".log"
	return filepath.Join(dir, cmp.Or(s.lookupEnv("ZOO_LOG_FILE"), usual))
}

// pidFile returns the path of zkServer.sh's pid file, which units and scripts may read.
func (s *serverScript) pidFile(cfg *config.Config) string {
	return cmp.Or(s.lookupEnv("ZOOPIDFILE"), filepath.Join(cfg.DataDir, "zookeeper_server.pid"))
}

func (s *serverScript) start() int {
	fmt.Fprint(s.Out, "Starting zookeeper ... ")
	logPath := s.serverLog()
	cfg, err := s.Commands.CheckStart(s.ConfigPath, s.Errs)
	if err == nil && logPath != "" {
		err = os.MkdirAll(filepath.Dir(logPath), 0o755)
	}
	noted := err == nil && importer.HasStaleDataWarningFile(cfg)
	var started daemon.LaunchResult
	if err == nil {
		started, err = s.Commands.Launch(cfg, logPath, startWait(cfg))
	}
	var running *datadir.AlreadyRunningError
	switch {
	case errors.As(err, &running) && running.Pid > 0:
		fmt.Fprintf(s.Out, "already running as process %d.\n", running.Pid)
		return 1
	case err != nil:
		fmt.Fprintln(s.Out, "FAILED TO START")
		output.PrintError(s.Errs, err)
		return 1
	}
	path := s.pidFile(cfg)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(strconv.Itoa(started.Pid)), 0o644)); err != nil {
		fmt.Fprintln(s.Out, "FAILED TO WRITE PID")
		output.PrintError(s.Errs, err)
		return 1
	}
	fmt.Fprintln(s.Out, "STARTED")
	started.PrintWarning(s.Errs)
	if !noted && importer.HasStaleDataWarningFile(cfg) {
		fmt.Fprintln(s.Errs, "Imported the data of Apache ZooKeeper:", importer.StaleDataWarning)
	}
	return 0
}

func (s *serverScript) restart(ctx context.Context) int {
	cfg, err := s.Commands.CheckStart(s.ConfigPath, io.Discard)
	if err != nil {
		return s.start() // this prints the configuration errors and fails, without stopping the running server
	}
	if err := daemon.CheckDirsUnchanged(cfg); err != nil {
		output.PrintError(s.Errs, err)
		return 1
	}
	s.stop(ctx)
	return s.start()
}

// stop stops the server, however it was started. As with zkServer.sh, it is not an error if none runs.
func (s *serverScript) stop(ctx context.Context) int {
	fmt.Fprint(s.Out, "Stopping zookeeper ... ")
	cfg, err := daemon.LoadInUse(ctx, s.ConfigPath)
	if err != nil {
		fmt.Fprintln(s.Out, "no zookeeper to stop (could not find its dataDir)")
		output.PrintError(s.Errs, err)
		return 0
	}
	path := s.pidFile(cfg)
	pid, err := s.Commands.Stop(ctx, cfg, s.Errs)
	if err != nil {
		fmt.Fprintln(s.Out, "FAILED TO STOP")
		output.PrintError(s.Errs, err)
		return 1
	}
	if os.Remove(path) != nil && pid == 0 {
		fmt.Fprintf(s.Out, "no zookeeper to stop (could not find file %s)\n", path)
		return 0
	}
	fmt.Fprintln(s.Out, "STOPPED")
	return 0
}

// status prints the mode of the server at the client port.
func (s *serverScript) status(ctx context.Context) int {
	cfg, err := daemon.LoadInUse(ctx, s.ConfigPath)
	port := 0
	if err == nil {
		_, port = daemon.ClientAddress(cfg)
	}
	if port == 0 {
		fmt.Fprintln(s.Out, "Unable to find either secure or unsecure client port in any configs. Terminating.")
		if err != nil {
			output.PrintError(s.Errs, err)
		}
		return 1
	}
	host := cfg.ClientAddress
	if cfg.Secure.Only {
		host = cfg.Secure.Address
	}
	fmt.Fprintf(s.Out, "Client port found: %d. Client address: %s. Client SSL: %t.\n", port, cmp.Or(host, "localhost"), cfg.Secure.Only)
	mode, warning, err := daemon.ModeForClients(ctx, cfg)
	if err = cmp.Or(retire.CheckClientPorts(ctx, cfg), err); err != nil {
		fmt.Fprintln(s.Out, "Error contacting service. It is probably not running.")
		if s.InImage && imageconfig.RootACLPending(cfg.DataDir) {
			err = errors.Join(err, imageconfig.ErrRootACLPending)
		}
		output.PrintError(s.Errs, err)
		return 1
	}
	if warning != nil {
		fmt.Fprintln(s.Errs, "warning:", warning.Text)
	}
	fmt.Fprintln(s.Out, "Mode:", mode)
	return 0
}

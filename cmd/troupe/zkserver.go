package main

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
	"troupe/actors/ensemble/takeover"
	"troupe/actors/telemetry/version"
	"troupe/cmd/troupe/container"
	"troupe/cmd/troupe/daemon"
)

const serverUsage = "Usage: %s [--config <conf-dir>] {start|start-foreground|stop|version|restart|status|print-cmd}\n"

// zkServerWait is how long 'zkServer.sh start' waits for a server that recovers much data. It is well below the usual
// start timeout of a systemd unit.
const zkServerWait = 15 * time.Second

// serverArguments returns the action and the configuration file that zkServer.sh's arguments name.
func (s *scriptRun) serverArguments(args []string) (action, path string) {
	dir := ""
	if len(args) > 1 && args[0] == "--config" {
		dir, args = args[1], args[2:]
	}
	args = append(slices.Clone(args), "", "") // pad to at least two arguments
	if dir == "" && args[1] == "" {
		return args[0], s.defaultConfig()
	}
	return args[0], zooCfg(cmp.Or(dir, s.confDir()), args[1])
}

// defaultConfig returns the configuration file of a script whose arguments name none.
func (s *scriptRun) defaultConfig() string { return cmp.Or(s.configInUse, zooCfg(s.confDir(), "")) }

// server replaces zkServer.sh.
func (s *scriptRun) server(args []string) int {
	action, path := s.serverArguments(args)
	fmt.Fprintln(s.errs, "Using config:", path)
	if err := s.prepareScriptedStart(s.parseServerCommand, args); err != nil {
		printError(s.errs, config.ExplainPermission(err))
		return 1
	}
	s.lookupEnv = config.EnvFromStartScripts(filepath.Dir(path))
	b := &startOptions{configFlag: configFlag{path: path}, wait: zkServerWait, logPath: s.serverLog()}
	switch action {
	case "start":
		return s.start(b)
	case "stop":
		return s.stop(&b.configFlag)
	case "restart":
		cfg, err := b.check(io.Discard)
		if err != nil {
			return s.start(b) // this prints the configuration errors and fails, without stopping the running server
		}
		if err := daemon.CheckDirsUnchanged(cfg); err != nil {
			printError(s.errs, err)
			return 1
		}
		s.stop(&b.configFlag)
		return s.start(b)
	case "status":
		return s.status(&b.configFlag)
	case "start-foreground":
		return s.runInForeground(path)
	case "version":
		fmt.Fprintln(s.out, "Troupe, in place of Apache ZooKeeper, version", version.ReadBuild().ZooKeeperVersionString())
	case "print-cmd":
		program, err := os.Executable()
		if err != nil {
			program = s.name
		}
		fmt.Fprintf(s.out, "%q server --config %q\n", program, path)
	default:
		fmt.Fprintf(s.errs, serverUsage, s.name)
	}
	return 0
}

// runInForeground runs a server in this process. It re-executes itself so that ps shows the zoo.cfg, as it does for Apache's
// server.
func (s *scriptRun) runInForeground(path string) int {
	args := []string{"server", "--config", path}
	if program, err := os.Executable(); err == nil {
		// returns only on failure; the server then runs without the new command line
		_ = syscall.Exec(program, append([]string{"troupe"}, args...), os.Environ())
	}
	return run(args, s.out, s.errs)
}

// serverLog returns the path of the log file that the environment asks for, or "".
func (s *scriptRun) serverLog() string {
	dir := s.lookupEnv("ZOO_LOG_DIR")
	if dir == "" {
		return ""
	}
	usual := "zookeeper-" + s.lookupEnv("USER") + "-server-" + s.lookupEnv("HOSTNAME") + ".log"
	return filepath.Join(dir, cmp.Or(s.lookupEnv("ZOO_LOG_FILE"), usual))
}

// pidFile returns the path of zkServer.sh's pid file, which units and scripts may read.
func (s *scriptRun) pidFile(cfg *config.Config) string {
	return cmp.Or(s.lookupEnv("ZOOPIDFILE"), filepath.Join(cfg.DataDir, "zookeeper_server.pid"))
}

func (s *scriptRun) start(b *startOptions) int {
	fmt.Fprint(s.out, "Starting zookeeper ... ")
	cfg, err := b.check(s.errs)
	if err == nil && b.logPath != "" {
		err = os.MkdirAll(filepath.Dir(b.logPath), 0o755)
	}
	noted := err == nil && takeover.HasStaleDataWarningFile(cfg)
	var started daemon.LaunchResult
	if err == nil {
		started, err = b.launch(cfg)
	}
	var running *datadir.AlreadyRunningError
	switch {
	case errors.As(err, &running) && running.Pid > 0:
		fmt.Fprintf(s.out, "already running as process %d.\n", running.Pid)
		return 1
	case err != nil:
		fmt.Fprintln(s.out, "FAILED TO START")
		printError(s.errs, err)
		return 1
	}
	path := s.pidFile(cfg)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(strconv.Itoa(started.Pid)), 0o644)); err != nil {
		fmt.Fprintln(s.out, "FAILED TO WRITE PID")
		printError(s.errs, err)
		return 1
	}
	fmt.Fprintln(s.out, "STARTED")
	started.PrintWarning(s.errs)
	if !noted && takeover.HasStaleDataWarningFile(cfg) {
		fmt.Fprintln(s.errs, "Imported the data of Apache ZooKeeper:", takeover.StaleDataWarning)
	}
	return 0
}

// stop stops the server, however it was started. As with zkServer.sh, it is not an error if none runs.
func (s *scriptRun) stop(c *configFlag) int {
	fmt.Fprint(s.out, "Stopping zookeeper ... ")
	cfg, err := c.loadInUse()
	if err != nil {
		fmt.Fprintln(s.out, "no zookeeper to stop (could not find its dataDir)")
		printError(s.errs, err)
		return 0
	}
	if err := saveLostFiles(context.Background(), cfg, s.errs); err != nil {
		fmt.Fprintln(s.out, "FAILED TO STOP")
		printError(s.errs, err)
		return 1
	}
	path := s.pidFile(cfg)
	ctx, cancel := context.WithTimeout(context.Background(), defaultStopWait)
	defer cancel()
	pid, err := daemon.Terminate(ctx, cfg.DataDir)
	if err != nil {
		fmt.Fprintln(s.out, "FAILED TO STOP")
		printError(s.errs, err)
		return 1
	}
	if os.Remove(path) != nil && pid == 0 {
		fmt.Fprintf(s.out, "no zookeeper to stop (could not find file %s)\n", path)
		return 0
	}
	fmt.Fprintln(s.out, "STOPPED")
	return 0
}

// status prints the mode of the server at the client port.
func (s *scriptRun) status(c *configFlag) int {
	cfg, err := c.loadInUse()
	port := 0
	if err == nil {
		_, port = daemon.ClientAddress(cfg)
	}
	if port == 0 {
		fmt.Fprintln(s.out, "Unable to find either secure or unsecure client port in any configs. Terminating.")
		if err != nil {
			printError(s.errs, err)
		}
		return 1
	}
	host := cfg.ClientAddress
	if cfg.Secure.Only {
		host = cfg.Secure.Address
	}
	fmt.Fprintf(s.out, "Client port found: %d. Client address: %s. Client SSL: %t.\n", port, cmp.Or(host, "localhost"), cfg.Secure.Only)
	mode, err := daemon.ServerMode(context.Background(), cfg)
	if err != nil {
		fmt.Fprintln(s.out, "Error contacting service. It is probably not running.")
		if inImage() && container.RootACLPending(cfg.DataDir) {
			err = errors.Join(err, container.ErrRootACLPending)
		}
		printError(s.errs, err)
		return 1
	}
	fmt.Fprintln(s.out, "Mode:", mode)
	return 0
}

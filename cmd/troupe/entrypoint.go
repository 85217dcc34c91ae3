package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"troupe/actors/config"
	"troupe/actors/ensemble/reason"
	"troupe/actors/properties"
	"troupe/cmd/troupe/container"
	"troupe/cmd/troupe/daemon"
	"troupe/cmd/troupe/remote"
)

// entrypoint replaces docker-entrypoint.sh of ZooKeeper's official image, and entrypoint.sh and run.sh of Bitnami's. It
// sets up the container for the command in its arguments, and runs that command. A server runs in this process, which is
// the container's PID 1.
func (s *scriptRun) entrypoint(args []string) int {
	if task := chartTask(args); task != nil {
		return task(s)
	}
	foreground := []string{"zkServer.sh", "start-foreground"}
	switch {
	case len(args) == 0, filepath.Base(s.name) == "run.sh":
		args = append(foreground, args...)
	case filepath.Base(args[0]) == "run.sh" && !isUsersScript(args[0]):
		args = append(foreground, args[1:]...)
	}
	status, err := s.runCommand(args)
	if err != nil {
		printError(s.errs, config.ExplainPermission(err))
		return max(status, 1)
	}
	return status
}

func (s *scriptRun) runCommand(args []string) (status int, err error) {
	if err := selectConfDir(); err != nil {
		return 1, err
	}
	name := filepath.Base(args[0])
	script := &scriptRun{name: args[0], out: s.out, errs: s.errs, isSetUp: true, configInUse: s.configInUse}
	switch do := scriptReplacement(name); {
	case name == "troupe":
		return s.runPrepared(parseTroupeCommand(args[1:]), func() int { return run(args[1:], s.out, s.errs) })
	case name == "zkServer.sh":
		return s.runPrepared(s.parseServerCommand(args[1:]), func() int { return do(script, args[1:]) })
	case do != nil && !isUsersScript(args[0]):
		s.prepareScript()
		script.isSetUp = false
		return do(script, args[1:]), nil
	}
	s.prepareScript()
	program, err := exec.LookPath(args[0])
	if err != nil {
		return 127, err
	}
	for name, value := range scriptVariables() {
		if err := os.Setenv(name, value); err != nil {
			return 1, err
		}
	}
	if err := os.Unsetenv(setUpVariable); err != nil { // the program may start a server
		return 1, err
	}
	return 127, syscall.Exec(program, args, os.Environ()) // returns only if it fails
}

// isUsersScript reports whether a program only has the name of one of the image's scripts, as /scripts/run.sh does.
func isUsersScript(name string) bool {
	path, err := exec.LookPath(name)
	if err != nil || containerScripts[filepath.Base(name)] == nil || isThisBinary(path) {
		return false
	}
	start, err := properties.ReadFilePrefix(path, 64)
	return err == nil && !bytes.Contains(start, []byte(asScriptFlag))
}

func isThisBinary(path string) bool {
	file, err := os.Stat(path)
	if err != nil {
		return false
	}
	self, err := os.Stat("/proc/self/exe")
	return err == nil && os.SameFile(file, self)
}

// inImage reports whether this binary is the entrypoint of the container in which it runs, or would be if the user had
// not mounted a script in its place. The first path exists only in the image.
func inImage() bool {
	return isThisBinary("/usr/lib/troupe/entrypoint") || isThisBinary("/"+entrypointName)
}

// setUpVariable tells the servers that this binary starts, as 'troupe start' and 'troupe ensemble' do, not to set up the
// container.
const setUpVariable = "TROUPE_CONTAINER_IS_SET_UP"

// enterImage prepares the environment of every command in the image, including those of 'docker exec', which do not pass
// through the entrypoint.
func (s *scriptRun) enterImage() error {
	if !inImage() {
		return nil
	}
	s.isSetUp = os.Getenv(setUpVariable) != ""
	if err := cmp.Or(container.UnsetDefaults(), os.Setenv(setUpVariable, "1")); err != nil {
		return err
	}
	if os.Getenv("ZOOCFGDIR") == container.DefaultConfDir {
		if err := selectConfDir(); err != nil {
			return err
		}
	}
	if !s.isSetUp && os.Getenv("ZOOCFG") == "" && os.Getenv("ZOOCFGDIR") == confDirOfImage() {
		s.configInUse = container.ConfigInUse(confDirOfImage())
	}
	return s.selectContainerConfig()
}

func confDirOfImage() string { return cmp.Or(os.Getenv("ZOO_CONF_DIR"), container.DefaultConfDir) }

// selectConfDir points ZooKeeper's scripts to ZOO_CONF_DIR, unless the user has pointed them to another zoo.cfg.
func selectConfDir() error {
	if dir := os.Getenv("ZOOCFGDIR"); dir != "" && confDirOfImage() == container.DefaultConfDir {
		if _, err := os.Stat(zooCfg(dir, "")); err == nil {
			return nil
		}
	}
	return os.Setenv("ZOOCFGDIR", confDirOfImage())
}

// selectContainerConfig makes the container's zoo.cfg the default of all commands.
func (s *scriptRun) selectContainerConfig() error {
	if !inImage() {
		return nil
	}
	path := s.defaultConfig()
	_, missing := os.Stat(path)
	_, noOwnData := os.Stat("troupe-data") // of a server without a zoo.cfg
	if _, isSet := os.LookupEnv(remote.ConfigVariable); isSet || missing != nil || noOwnData == nil {
		return nil
	}
	return os.Setenv(remote.ConfigVariable, path)
}

func scriptVariables() map[string]string {
	here, err := container.CurrentEnvironment(false)
	if err != nil {
		return nil // the script runs anyway, and a start reports the error
	}
	return container.ScriptVariables(here)
}

// printScriptVariables prints the commands with which the image's shell gets the variables of the official image.
func (s *scriptRun) printScriptVariables([]string) int {
	all := scriptVariables()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		fmt.Fprintf(s.out, "export %s\n", shellQuote(name+"="+all[name]))
	}
	return 0
}

// healthcheck replaces healthcheck.sh of Bitnami's image. It checks liveness, so a server without a leader passes.
func (s *scriptRun) healthcheck([]string) int {
	within, err := time.ParseDuration(strings.TrimSpace(os.Getenv("ZOO_HC_TIMEOUT")) + "s")
	if err != nil || within <= 0 {
		within = 5 * time.Second
	}
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	cfg, err := (&configFlag{path: s.defaultConfig()}).loadInUse()
	if err == nil {
		err = cmp.Or(daemon.Ping(ctx, cfg), checkRootACL(cfg))
	}
	if err != nil {
		printError(s.errs, err)
		fmt.Fprintln(s.out, "Zookeeper healthcheck failed.")
		return 1
	}
	fmt.Fprintln(s.out, "Zookeeper healthcheck succeeded")
	return 0
}

// checkRootACL fails while the root ACL is not restricted. In Kubernetes, a server passes while it only waits for a leader:
// Bitnami's chart would restart it and, with OrderedReady, never start its peers. It admits no client meanwhile.
func checkRootACL(cfg *config.Config) error {
	if !container.RootACLPending(cfg.DataDir) {
		return nil
	}
	status := daemon.Status(cfg.DataDir)
	switch {
	case status.Text == "":
		return container.ErrRootACLPending
	case os.Getenv("KUBERNETES_SERVICE_HOST") != "" && status.Code != reason.RootACLPending.Code():
		return nil
	}
	return status
}

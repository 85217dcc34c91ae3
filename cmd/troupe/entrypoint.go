package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"troupe/cmd/troupe/container"
	"troupe/cmd/troupe/daemon"
)

// entrypoint replaces docker-entrypoint.sh of ZooKeeper's official image, and entrypoint.sh and run.sh of Bitnami's. It
// writes a zoo.cfg from environment variables unless one exists, and runs the command in its arguments. A server runs
// in this process, which is the container's PID 1.
func (s *scriptRun) entrypoint(args []string) int {
	foreground := []string{"zkServer.sh", "start-foreground"}
	switch {
	case len(args) == 0, filepath.Base(s.name) == "run.sh":
		args = append(foreground, args...)
	case filepath.Base(args[0]) == "run.sh":
		args = append(foreground, args[1:]...)
	}
	name := filepath.Base(args[0])
	if name == "zkServer.sh" || name == "troupe" {
		if err := s.prepare(args[1:]); err != nil {
			printError(s.errs, err)
			return 1
		}
	}
	if name == "troupe" {
		return run(args[1:], s.out, s.errs)
	}
	if do := scriptReplacement(name); do != nil {
		return do(&scriptRun{name: args[0], out: s.out, errs: s.errs}, args[1:])
	}
	program, err := exec.LookPath(args[0])
	if err == nil {
		err = syscall.Exec(program, args, os.Environ()) // returns only if it fails
	}
	printError(s.errs, err)
	return 127
}

// prepare sets up the container's server from the environment.
func (s *scriptRun) prepare(command []string) error {
	serves := slices.Contains(command, "start-foreground") || slices.Contains(command, "server")
	set, err := s.setUpContainer(serves)
	if err == nil && serves && set.RootACLPending() {
		return s.startACLHelper(set)
	}
	return err
}

// setUpContainer writes the configuration. If a server of the Helm chart is about to start, it also carries out a
// committed restore.
func (s *scriptRun) setUpContainer(serves bool) (*container.Setup, error) {
	here, err := container.CurrentEnvironment(filepath.Base(s.name) != entrypointName)
	if err != nil {
		return nil, err
	}
	var pod *chartPod
	if serves {
		pod, err = s.openChartPod(&here)
		if err != nil {
			return nil, err
		}
	}
	set, err := container.Read(here)
	if err != nil {
		return nil, err
	}
	for _, note := range set.Warnings {
		fmt.Fprintln(s.errs, "troupe:", note)
	}
	set.RegenerateConfig = pod != nil
	if err := set.WriteFilesAndDropRoot(); err != nil {
		return nil, err
	}
	if pod != nil {
		if err := pod.restoreStaged(set); err != nil {
			return nil, err
		}
	}
	return set, nil
}

// aclHelperName is the process name of the helper that restricts the ACLs of a new server's tree as soon as the server
// is ready.
const aclHelperName = "troupe-close-tree"

// startACLHelper starts a child process that restricts the root ACL once the server is ready. A goroutine would not
// survive the exec with which this process becomes the server.
func (s *scriptRun) startACLHelper(set *container.Setup) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.Command(program)
	cmd.Args = []string{aclHelperName, set.DataDir, set.ClientPort}
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	return cmd.Start()
}

func (s *scriptRun) restrictACLs(args []string) int {
	if len(args) != 2 {
		return 2
	}
	ctx, cancel := context.WithTimeout(context.Background(), 24*time.Hour)
	defer cancel()
	if err := container.RestrictRootACL(ctx, args[0], args[1]); err != nil {
		printError(s.errs, fmt.Errorf("cannot restrict the ACL of the root znode, so the tree is still open to everybody: %w", err))
		return 1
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
	cfg, err := (&configFlag{path: zooCfg(s.confDir(), "")}).loadPartial()
	if err == nil {
		err = daemon.Ping(ctx, cfg)
	}
	if err != nil {
		printError(s.errs, err)
		fmt.Fprintln(s.out, "Zookeeper healthcheck failed.")
		return 1
	}
	fmt.Fprintln(s.out, "Zookeeper healthcheck succeeded")
	return 0
}

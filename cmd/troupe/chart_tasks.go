package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"
)

// chartTask returns the task of a container of the Helm chart, or nil if the command is none. Such a command is
//
//	bash -c SCRIPT troupe-chart-NAME ARGUMENT...
//
// The binary runs the task itself, since the -static image has no shell. The script is for the images of earlier
// releases, which the chart also runs.
func chartTask(command []string) func(s *scriptRun) int {
	if len(command) < 4 || command[0] != "bash" {
		return nil
	}
	args := command[4:]
	switch command[3] {
	case "troupe-chart-backup":
		return func(s *scriptRun) int { return s.keepBackingUp(args) }
	case "troupe-chart-restore":
		return (*scriptRun).restoreIfStaged
	case "troupe-chart-hook":
		return func(s *scriptRun) int { return s.helmHook(args) }
	case "troupe-chart-test":
		return func(s *scriptRun) int { return s.helmTest(args) }
	}
	return nil
}

// keepBackingUp runs the continuous backup in a child process, and restarts it. If the container ended with that process,
// the server's pod would become unready.
func (s *scriptRun) keepBackingUp(flags []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	path := s.defaultConfig()
	for pause := time.Duration(0); ; {
		select {
		case <-ctx.Done():
			return 0
		case <-time.After(pause):
		}
		pause = time.Second
		if _, err := os.Stat(path); err != nil { // the server's container writes it
			continue
		}
		cmd := exec.CommandContext(ctx, "troupe", append([]string{"backup", path}, flags...)...)
		cmd.Stdout, cmd.Stderr = s.out, s.errs
		cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
		if err := cmd.Run(); ctx.Err() == nil {
			fmt.Fprintf(s.errs, "troupe: the backup has ended (%v), and is started again\n", err)
		}
		pause = 10 * time.Second
	}
}

func (s *scriptRun) restoreIfStaged() int {
	if plan, err := podStagingDir().RestorePlan(); plan == nil && err == nil {
		return 0
	}
	return s.stageRestore([]string{"apply"})
}

// helmTest writes a znode through the Service, and reads it from the first server. The pod's deadline ends the waits.
func (s *scriptRun) helmTest(args []string) int {
	if len(args) != 3 {
		fmt.Fprintln(s.errs, "usage: troupe-chart-test SERVICE:PORT SERVER:PORT CLIENT_JVMFLAGS")
		return 2
	}
	service, server := args[0], args[1]
	host, _, _ := net.SplitHostPort(server) // the chart has joined them
	for !isReady("http://" + net.JoinHostPort(host, "7000") + "/readyz") {
		time.Sleep(time.Second)
	}
	for _, name := range []string{"ZOO_SERVER_OLD_USERS_FILE", "ZOO_SERVER_OLD_PASSWORDS_FILE"} { // this pod does not mount them
		_ = os.Unsetenv(name) // it fails only for an invalid name
	}
	if args[2] != "" {
		_ = os.Setenv("CLIENT_JVMFLAGS", args[2])
	}
	if err := s.prepareReader(containerCommand{}); err != nil { // writes the credentials
		printError(s.errs, err)
		return 1
	}
	zkCli := func(server string, command ...string) (ok bool, errs string) {
		var said strings.Builder
		client := &scriptRun{name: "zkCli.sh", out: s.out, errs: io.MultiWriter(s.errs, &said)}
		ok = client.cli(slices.Concat([]string{"-server", server}, command)) == 0
		return ok, said.String()
	}
	var znode string
	create := func() bool {
		znode = "/helm-test-" + rand.Text() // an attempt that has lost its connection may have created its znode
		ok, _ := zkCli(service, "create", znode, "written")
		return ok
	}
	read := func() bool {
		ok, _ := zkCli(server, "get", znode)
		return ok
	}
	remove := func() bool {
		ok, errs := zkCli(service, "delete", znode)
		return ok || strings.Contains(errs, "does not exist")
	}
	for _, step := range []func() bool{create, read, remove} {
		for failures := 1; !step(); failures++ {
			if failures == maxHelmTestAttempts {
				return 1
			}
			time.Sleep(time.Second)
		}
	}
	return 0
}

const maxHelmTestAttempts = 20

func isReady(url string) bool {
	response, err := (&http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}).Get(url)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}

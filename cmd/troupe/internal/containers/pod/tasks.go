package pod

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

	"troupe/cmd/troupe/internal/zkscript"
)

// KeepBackingUp runs the continuous backup in a child process, and restarts it. If the container ended with that process,
// the server's pod would become unready.
func (p *Pod) KeepBackingUp(ctx context.Context, flags []string) int {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	path := p.Paths.ServerConfig()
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
		cmd.Stdout, cmd.Stderr = p.Out, p.Errs
		cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
		if err := cmd.Run(); ctx.Err() == nil {
			fmt.Fprintf(p.Errs, "troupe: the backup has ended (%v), and is started again\n", err)
		}
		pause = 10 * time.Second
	}
}

// HelmTest writes a znode through the Service, and reads it from the first server. The pod's deadline ends the waits.
func (p *Pod) HelmTest(ctx context.Context, args []string) int {
	if len(args) != 3 {
		fmt.Fprintln(p.Errs, "usage: troupe-chart-test SERVICE:PORT SERVER:PORT CLIENT_JVMFLAGS")
		return 2
	}
	service, server := args[0], args[1]
	host, _, _ := net.SplitHostPort(server) // the chart has joined them
	for !isReady("http://" + net.JoinHostPort(host, "7000") + "/readyz") {
		time.Sleep(time.Second)
	}
	zkCli := func(server string, command ...string) (ok bool, errs string) {
		var said strings.Builder
		client := zkscript.Script{Name: zkscript.CLI, Commands: p.Commands, Out: p.Out, Errs: io.MultiWriter(p.Errs, &said)}
		ok = client.Run(ctx, slices.Concat([]string{"-server", server}, command)) == 0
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

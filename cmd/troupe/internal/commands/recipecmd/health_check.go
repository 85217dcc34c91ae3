package recipecmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/sys/subprocess"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/commands/recipecmd/instance"
	"troupe/cmd/troupe/internal/wrapped"
	"troupe/wire/ctxtime"
)

// healthCheck decides whether an instance can serve.
type healthCheck struct {
	target   string
	interval duration
	timeout  duration

	probe probe // nil without --health-check; set by resolve
}

// probe checks an instance once.
type probe func(context.Context) error

func (h *healthCheck) bind(cmd *cobra.Command) {
	h.interval = duration(time.Second)
	h.timeout = duration(2 * time.Second)
	flags := cmd.Flags()
	flags.StringVar(&h.target, "health-check", "", "register only while this check passes: an HTTP URL, a TCP address as HOST:PORT, or a shell command")
	flags.Var(&h.interval, "health-interval", "the pause between two health checks")
	flags.Var(&h.timeout, "health-timeout", "the time after which a health check has failed")
}

// resolve checks the flags.
func (h *healthCheck) resolve(cmd *cobra.Command) (err error) {
	flags := cmd.Flags()
	switch {
	case h.interval == 0 || h.timeout == 0:
		return output.Usagef("--health-interval and --health-timeout must be more than 0")
	case flags.Changed("health-check"):
		h.probe, err = parseProbe(h.target)
	case flags.Changed("health-interval") || flags.Changed("health-timeout"):
		return output.Usagef("--health-interval and --health-timeout need --health-check")
	}
	return err
}

var (
	urlScheme = regexp.MustCompile(`^[a-zA-Z][a-zA-Z0-9+.-]*://`)
	// addressLike matches what is meant as an address, also with a mistake such as a missing scheme. No command looks like it.
	addressLike = regexp.MustCompile(`^([\w.%\[\]:-]*:[\w-]*(/\S*)?|[\d.]*)$`)
)

// parseProbe returns the probe for a value of --health-check.
func parseProbe(target string) (probe, error) {
	target = strings.TrimSpace(target)
	address := target
	if urlScheme.MatchString(target) {
		address = strings.TrimPrefix(target, "tcp://")
		if u, err := url.Parse(target); err == nil && u.Host != "" && slices.Contains([]string{"http", "https"}, u.Scheme) {
			return httpProbe(target), nil
		}
	} else if !addressLike.MatchString(target) {
		return commandProbe(target), nil
	}
	if _, port, err := net.SplitHostPort(address); err == nil && !strings.Contains(address, "/") {
		if number, err := strconv.ParseUint(port, 10, 16); err == nil && number > 0 {
			return tcpProbe(address), nil
		}
	}
	return nil, output.Usagef("--health-check is %q; want a URL such as http://127.0.0.1:8080/health, an address such as 127.0.0.1:8080, or a command", target)
}

// httpProbe passes on a status from 200 to 399. It uses a new connection and no proxy, and follows no redirect, so that the
// answer is this instance's.
func httpProbe(target string) probe {
	const maxBodyBytes = 64 << 10
	client := &http.Client{
		Transport:     &http.Transport{DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
		if err != nil {
			return err
		}
		response, err := client.Do(request)
		if err != nil {
			return errors.Unwrap(err) // without the URL, which may contain a secret
		}
		defer response.Body.Close()
		if response.StatusCode < http.StatusOK || response.StatusCode >= http.StatusBadRequest {
			return fmt.Errorf("HTTP status %d", response.StatusCode)
		}
		_, err = io.Copy(io.Discard, io.LimitReader(response.Body, maxBodyBytes))
		return err
	}
}

// tcpProbe passes if a connection is accepted.
func tcpProbe(address string) probe {
	return func(ctx context.Context) error {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	}
}

// commandProbe passes if a shell command exits with status 0. The command has a process group of its own, which does not
// outlive the check.
func commandProbe(script string) probe {
	return func(ctx context.Context) error {
		var output outputTail
		cmd := exec.Command("/bin/sh", "-c", script)
		cmd.Stdout = &output
		cmd.Stderr = &output
		cmd.WaitDelay = 100 * time.Millisecond // a background process may keep the output open
		child, err := subprocess.Spawn(cmd)
		if err != nil {
			return err
		}
		select {
		case <-child.Exited():
		case <-ctx.Done():
		}
		_ = syscall.Kill(-child.Pid(), syscall.SIGKILL) // the group may be empty, or another user's
		_ = child.Signal(syscall.SIGKILL)               // for systems on which it has no group
		<-child.Exited()
		wrapped.ReapOrphans()
		if child.ExitCode() == 0 {
			return nil
		}
		if line := output.lastLine(); line != "" {
			return fmt.Errorf("%v: %s", child.State(), line)
		}
		return errors.New(child.State().String())
	}
}

// outputTail keeps the end of a command's output.
type outputTail []byte

func (o *outputTail) Write(p []byte) (int, error) {
	const maxBytes = 200
	*o = append(*o, p...)
	*o = (*o)[max(len(*o)-maxBytes, 0):]
	return len(p), nil
}

func (o *outputTail) lastLine() string {
	text := bytes.TrimSpace(*o)
	return string(text[bytes.LastIndexByte(text, '\n')+1:])
}

// watch checks the instance until ctx ends, and sends each result. It closes the channel when no check runs any more.
func (h *healthCheck) watch(ctx context.Context) <-chan instance.Checked {
	results := make(chan instance.Checked)
	go func() {
		defer close(results)
		var running chan error
		for ctx.Err() == nil {
			var err error
			running, err = h.checkOnce(ctx, running)
			if err == nil {
				results <- instance.Checked{}
			} else {
				results <- instance.Checked{Failure: err.Error()}
			}
			_ = ctxtime.Sleep(ctx, time.Duration(h.interval))
		}
		if running != nil {
			select {
			case <-running:
			case <-time.After(time.Second):
			}
		}
	}()
	return results
}

// checkOnce runs the probe. If that has not returned in time, it also returns the channel of the probe's result, for the next
// call: a process that hangs in the kernel cannot be killed, and no second one is started beside it.
func (h *healthCheck) checkOnce(ctx context.Context, earlier chan error) (running chan error, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(h.timeout))
	defer cancel()
	tooLate := fmt.Errorf("no result within %v", &h.timeout)
	if earlier != nil {
		select {
		case <-earlier:
		case <-ctx.Done():
			return earlier, tooLate
		}
	}
	result := make(chan error, 1)
	go func() { result <- h.probe(ctx) }()
	select {
	case err := <-result:
		if err != nil && ctx.Err() != nil {
			return nil, tooLate
		}
		return nil, err
	case <-ctx.Done():
		return result, tooLate
	}
}

package stuck

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"troupe/actors/sys/subprocess"
	"troupe/bench/chaos"
	"troupe/bench/checks"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/servers/alarms"
	"troupe/cluster/health"
)

const (
	checkMajority  = "majority"
	checkWarned    = "warned"
	checkReadiness = "readiness"
	checkRejoins   = "rejoins"
)

// Checks lists what is checked during and after each stuck fault.
var Checks = []checks.Check{
	{Name: checkMajority, Summary: "one stuck server does not stop the others' writes",
		Guarantee: "every healthy server takes writes again within --max-pause, also after the restart of a healthy server"},
	{Name: checkWarned, Summary: "a lock's owner is disconnected before the lock passes on",
		Guarantee: "kazoo and Curator tell a lock's holder on the stuck server before the next client gets the lock"},
	{Name: checkReadiness, Summary: "a stuck server serves, or is reported",
		Guarantee: "the stuck server takes a new client's write, or /readyz, ensemble health and status all report it; a blocked output is no excuse"},
	{Name: checkRejoins, Summary: "a stuck server rejoins without a false alarm",
		Guarantee: "once the cause is gone, the same process serves and is healthy again, and no server has raised an alarm but for the stall"},
}

// answerTimeout is how long a probe waits for the stuck server.
const answerTimeout = 5 * time.Second

// writeTimeout is how long a new client waits for its write. A slow actor may serve slowly.
func (s *step) writeTimeout() time.Duration {
	if s.fault == SlowActor {
		return s.options.MaxPause
	}
	return answerTimeout
}

// record notes that a check was applied, and its violation, if any.
func (s *step) record(check string, violation error) {
	s.outcome.Applied = chaos.Union(s.outcome.Applied, check)
	if violation == nil || s.Context().Err() != nil {
		return
	}
	description := fmt.Sprintf("%s on server.%d (%v): %v", s.fault, s.victim+1, s.outcome.Scenario, violation)
	s.outcome.Violations = append(s.outcome.Violations, checks.Violation{CheckName: check, Description: strings.ReplaceAll(description, "\n", "; ")})
}

// checkLocks returns an error only if a library's process has failed.
func (s *step) checkLocks() error {
	for _, lock := range s.locks {
		state, err := lock.State()
		if err != nil {
			return err
		}
		if state.Granted {
			s.outcome.LocksPassed++
		}
		var violation error
		if state.TwoHolders {
			violation = fmt.Errorf("a second %s client has got the lock while the holder was connected", lock.Kind)
		}
		s.record(checkWarned, violation)
	}
	return nil
}

// awaitServingOrReported returns nil as soon as the victim takes a write, or each of three sources has reported it.
func (s *step) awaitServingOrReported() error {
	ctx, cancel := context.WithTimeout(s.Context(), s.options.MaxPause+s.writeTimeout())
	defer cancel()
	type source struct {
		name    string
		reports func(context.Context) bool
	}
	silent := []source{
		{"/readyz", func(ctx context.Context) bool { return s.checkReady(ctx) != nil }},
		{"troupe ensemble health", s.healthReportsVictim},
		{"troupe status", s.statusReportsVictim},
	}
	return chaos.RetryEvery(ctx, 500*time.Millisecond, func() error {
		writeErr := s.writeAsNewClient(ctx)
		s.outcome.Serves = writeErr == nil
		switch {
		case writeErr == nil:
			return nil
		case s.fault == BlockOutput:
			return fmt.Errorf("the server takes no write, although only its output is blocked (%w)", writeErr)
		}
		silent = slices.DeleteFunc(silent, func(from source) bool { return from.reports(ctx) && ctx.Err() == nil })
		if len(silent) == 0 {
			return nil
		}
		var names []string
		for _, from := range silent {
			names = append(names, from.name)
		}
		return fmt.Errorf("the server takes no write (%w), which is not reported by %s", writeErr, strings.Join(names, ", "))
	})
}

func (s *step) healthReportsVictim(ctx context.Context) bool {
	output, _ := s.runCommand(ctx, s.healthy()[0], "ensemble", "health", "zoo.cfg", "--json") // a report says more than the exit status
	var report health.Report
	if json.NewDecoder(strings.NewReader(output)).Decode(&report) != nil {
		return false
	}
	wasEvicted := len(report.Members) < len(s.Servers)
	return report.Status != health.Healthy || wasEvicted
}

func (s *step) statusReportsVictim(ctx context.Context) bool {
	output, err := s.runCommand(ctx, s.victim, "status", "zoo.cfg")
	return errors.Is(err, operator.ErrCommandFailed) || strings.Contains(output, "Warning:")
}

// checkHealthy returns an error unless "troupe ensemble health" succeeds.
func (s *step) checkHealthy(ctx context.Context) error {
	_, err := s.runCommand(ctx, 0, "ensemble", "health", "zoo.cfg")
	return err
}

// checkRejoin waits until the victim is healthy again, and then checks the logs. It returns an error if the victim is not.
func (s *step) checkRejoin() error {
	err := s.within(s.options.RecoveryTimeout, func(in *chaos.Injector) error {
		return chaos.RetryEvery(in.Context(), chaos.PollInterval, func() error {
			if err := s.writeAsNewClient(in.Context()); err != nil {
				return err
			}
			if err := s.checkReady(in.Context()); err != nil {
				return err
			}
			if _, err := s.runCommand(in.Context(), s.victim, "status", "zoo.cfg"); err != nil {
				return err
			}
			return s.checkHealthy(in.Context())
		})
	})
	if err != nil {
		err = fmt.Errorf("server.%d has not rejoined %v after the fault: %w", s.victim+1, s.options.RecoveryTimeout, err)
	}
	s.record(checkRejoins, errors.Join(err, s.findFalseAlarms()))
	return err
}

// markLogs notes where the servers' logs end before the fault.
func (s *step) markLogs() error {
	for _, server := range s.Servers {
		info, err := os.Stat(server.LogPath)
		if err != nil {
			return err
		}
		s.logOffsets = append(s.logOffsets, info.Size())
	}
	return nil
}

func (s *step) findFalseAlarms() (all error) {
	for v, server := range s.Servers {
		log, err := os.Open(server.LogPath)
		if err != nil {
			return err
		}
		_, seekErr := log.Seek(s.logOffsets[v], io.SeekStart)
		found, err := alarms.Scan(log)
		if v == s.victim {
			found = slices.DeleteFunc(found, func(a alarms.Alarm) bool { return slices.Contains(AlarmsOf(s.fault), a.Code) })
		}
		all = errors.Join(all, seekErr, err, log.Close(), alarms.Error(fmt.Sprint("server.", v+1), found))
	}
	return all
}

// checkReady returns an error unless the victim's /readyz answers 200.
func (s *step) checkReady(ctx context.Context) error {
	browser := &http.Client{Timeout: answerTimeout, Transport: operator.TransportOn(s.ServerSpec(s.victim).EnterNamespace)}
	defer browser.CloseIdleConnections()
	return operator.AdminRequest(ctx, browser, http.MethodGet, "/readyz", "")
}

// runCommand runs a troupe command on a server's machine, and returns its output. If ctx ends first, it does not wait for
// the killed process, which cannot exit while it is blocked on a frozen file system.
func (s *step) runCommand(ctx context.Context, v int, args ...string) (string, error) {
	began := time.Now()
	var stdout, stderr bytes.Buffer
	cmd := exec.Command(s.options.Binary, args...)
	cmd.Dir = s.Dir(v)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	child, err := subprocess.SpawnWithThreadSetup(s.ServerSpec(v).EnterNamespace, cmd)
	if err != nil {
		return "", err
	}
	select {
	case <-ctx.Done():
		return "", errors.Join(fmt.Errorf("troupe %s does not end", strings.Join(args, " ")), child.Signal(syscall.SIGKILL))
	case <-child.Exited():
	}
	return stdout.String() + stderr.String(), operator.LogCommand(s.options.Dir, fmt.Sprint("server.", v+1), args, began, child.ExitCode(), &stdout, &stderr)
}

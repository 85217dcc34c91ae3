package servers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"troupe/actors/admin/faultsocket"
	"troupe/bench/servers/alarms"
)

// A binary built with the tag "faults" creates a fault socket itself: see cmd/troupe/internal/server/faults.go. Other binaries
// ignore the environment variable, and need ServerSpec.FaultSocket.
const (
	faultsTag      = "faults"
	faultsVariable = "TROUPE_FAULTS"
	injectTimeout  = time.Minute // long, because the command "disk lose" waits for fsyncs, which are slow on a busy machine
)

// ErrNoFaultInjection is the error for a troupe binary that was built without the "faults" build tag.
var ErrNoFaultInjection = errors.New("faults cannot be injected")

// CheckFaultInjectionBuild returns nil if faults can be injected into servers that run this troupe program. If they cannot, it
// returns an ErrNoFaultInjection that says how to build one.
func CheckFaultInjectionBuild(binary string) error {
	program, err := os.ReadFile(binary)
	if err != nil {
		return fmt.Errorf("read how %s was built: %w", binary, err)
	}
	// Go embeds the build settings as text. Searching for it avoids debug/buildinfo, which would add 1% to the binary.
	// The pattern is joined at run time so that it does not match itself.
	_, tags, _ := bytes.Cut(program, []byte(strings.Join([]string{"build", "-tags="}, "\t")))
	tags, _, _ = bytes.Cut(tags, []byte("\n"))
	if slices.Contains(strings.Split(string(tags), ","), faultsTag) {
		return nil
	}
	return fmt.Errorf("%w into %s: build one with 'go build -tags %s -o troupe-faults ./cmd/troupe', and name it with --binary",
		ErrNoFaultInjection, binary, faultsTag)
}

// CheckActorFaults returns nil if the actors of a binary can be crashed and delayed.
// A binary that inherits no fault socket needs the build tag for that.
func CheckActorFaults(binary string) error {
	if inheritsFaultSocket(binary) {
		return nil
	}
	return CheckFaultInjectionBuild(binary)
}

// faultSocketSupport caches inheritsFaultSocket, which would otherwise lengthen each restart.
var faultSocketSupport sync.Map

func inheritsFaultSocket(binary string) bool {
	knowsFlag := func() bool { return exec.Command(binary, "server", "--"+faultsocket.Flag+"=0", "--help").Run() == nil }
	cached, _ := faultSocketSupport.LoadOrStore(binary, sync.OnceValue(knowsFlag))
	return cached.(func() bool)()
}

// alarmsOf returns the alarms that a fault-injection command explains.
func alarmsOf(command string) []string {
	switch {
	case strings.HasPrefix(command, "disk slow"), strings.HasPrefix(command, "delay"):
		return alarms.OfStuck
	case strings.HasPrefix(command, "disk"):
		return alarms.OfDiskFault
	case strings.HasPrefix(command, "panic"):
		return alarms.OfPanic
	}
	return nil
}

// InjectFault sends a fault-injection command, such as "disk error", to the server. It returns an error if the server
// refuses it.
func (s *Server) InjectFault(command string) error {
	alarms.Tests.Expect(s.LogPath, alarmsOf(command)...)
	ctx, cancel := context.WithTimeout(context.Background(), injectTimeout)
	defer cancel()
	if _, err := faultsocket.Send(ctx, s.Dir, command); err != nil {
		return fmt.Errorf("inject %q: %w", command, err)
	}
	return nil
}

// CrashActor makes the actors of a kind panic, and waits until their supervisor has acted.
func (s *Server) CrashActor(ctx context.Context, kind string) (faultsocket.Outcome, error) {
	alarms.Tests.Expect(s.LogPath, alarms.OfPanic...)
	return faultsocket.Crash(ctx, s.Dir, kind, faultsocket.Outcome.IsHandled)
}

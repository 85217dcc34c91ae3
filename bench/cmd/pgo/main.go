// Command pgo refreshes the CPU profile that guides the compiler. Run it in the repository's root, on an idle machine:
//
//	go run ./bench/cmd/pgo
//
// The profile is not named default.pgo, because "go test ./..." would then compile every package twice.
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"sync"

	"github.com/google/pprof/profile"

	"troupe/bench/servers"
)

const (
	voters = 3
	// profileSeconds covers the twelve default rows of "troupe bench", each of rowSeconds, and the pauses between them.
	profileSeconds = 36
	rowSeconds     = 2.5
)

func main() {
	out := flag.String("out", "cmd/troupe/cpu.pgo", "the file to write")
	flag.Parse()
	if err := refresh(*out); err != nil {
		fmt.Fprintln(os.Stderr, "pgo:", err)
		os.Exit(1)
	}
}

func refresh(out string) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	dir, err := os.MkdirTemp("", "troupe-pgo-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	binary := filepath.Join(dir, "troupe")
	if err := run(ctx, "go", "build", "-trimpath", "-o", binary, "./cmd/troupe"); err != nil {
		return err
	}
	profiles, err := profileEnsemble(ctx, binary, dir)
	if err != nil {
		return err
	}
	merged, err := profile.Merge(profiles)
	if err != nil {
		return err
	}
	var encoded bytes.Buffer
	if err := stripped(merged).Write(&encoded); err != nil {
		return err
	}
	return os.WriteFile(out, encoded.Bytes(), 0o644)
}

// profileEnsemble returns the CPU profile of each server of an ensemble under the benchmark's default workloads.
func profileEnsemble(ctx context.Context, binary, dir string) (profiles []*profile.Profile, err error) {
	members, err := servers.LoopbackMembers(voters)
	if err != nil {
		return nil, err
	}
	adminPorts, err := servers.ReserveFreePorts(voters)
	if err != nil {
		return nil, err
	}
	enableAdmin := func(i int, spec *servers.ServerSpec) {
		spec.Config = append(spec.Config, "admin.serverAddress=127.0.0.1", "admin.superUsersOnly=false", fmt.Sprint("admin.serverPort=", adminPorts[i]))
	}
	e, err := servers.NewEnsemble(servers.EnsembleSpec{Kind: servers.Troupe, Dir: dir, Servers: voters, Binary: binary},
		servers.EnsembleLayout{Members: members, AdjustSpec: enableAdmin})
	if err != nil {
		return nil, err
	}
	if err := e.Start(ctx, 0, 1, 2); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, e.Kill()) }()

	profiles = make([]*profile.Profile, voters)
	errs := make([]error, voters)
	var fetches sync.WaitGroup
	for i, port := range adminPorts {
		fetches.Go(func() { profiles[i], errs[i] = fetch(ctx, port) })
	}
	err = run(ctx, binary, "bench", "--connect", e.Addrs(), "--rounds=1", "--warm=0", "--lead=0", fmt.Sprint("--seconds=", rowSeconds))
	fetches.Wait()
	return profiles, errors.Join(err, errors.Join(errs...))
}

func fetch(ctx context.Context, adminPort int) (*profile.Profile, error) {
	url := fmt.Sprintf("http://127.0.0.1:%d/debug/pprof/profile?seconds=%d", adminPort, profileSeconds)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", url, response.Status)
	}
	return profile.Parse(response.Body)
}

// stripped removes the paths and addresses of this machine. The compiler reads only function names and line numbers.
func stripped(p *profile.Profile) *profile.Profile {
	p.Mapping = nil
	for _, l := range p.Location {
		l.Mapping = nil
		l.Address = 0
	}
	for _, f := range p.Function {
		f.Filename = ""
	}
	return p.Compact()
}

func run(ctx context.Context, name string, args ...string) error {
	if out, err := exec.CommandContext(ctx, name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w\n%s", name, args[0], err, out)
	}
	return nil
}

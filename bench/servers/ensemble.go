package servers

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// EnsembleSpec describes an ensemble to run.
type EnsembleSpec struct {
	Kind Kind
	// Dir is an absolute path, created if missing. It holds a directory server.N for each server; data that
	// is there already is used.
	Dir string
	// Servers is the number of voters, and Observers the number of observers. The voters have the lower indexes.
	Servers, Observers int
	// Config has extra lines for every server's zoo.cfg. The server.N lines, initLimit, syncLimit and the settings that
	// ServerSpec describes are generated.
	Config []string
	// Binary, Args, Env, ClassPath, JVMHeap and EnterNamespace are as in ServerSpec.
	Binary         string
	Args           []string
	Env            []string
	ClassPath      string
	JVMHeap        string
	EnterNamespace func() error
}

// Ensemble returns the specification of an ensemble with the given number of voters. Each is configured like s, and has
// its own directory below s.Dir.
func (s ServerSpec) Ensemble(servers int) EnsembleSpec {
	return EnsembleSpec{Kind: s.Kind, Dir: s.Dir, Servers: servers, Config: s.Config, Binary: s.Binary, Args: s.Args, Env: s.Env,
		ClassPath: s.ClassPath, JVMHeap: s.JVMHeap, EnterNamespace: s.EnterNamespace}
}

// Ensemble is a group of server processes. Starting and stopping are not safe for concurrent use; queries are.
type Ensemble struct {
	// Servers has server.1 at index 0, and so on; nil for one that was never started. Each can be killed, paused and
	// restarted. Start and StartWithoutWaitingForQuorum replace them.
	Servers []*Server

	spec   EnsembleSpec
	layout EnsembleLayout
}

// NewEnsemble writes the myid files of an ensemble, and starts no server.
func NewEnsemble(spec EnsembleSpec, layout EnsembleLayout) (*Ensemble, error) {
	e := &Ensemble{Servers: make([]*Server, len(layout.Members)), spec: spec, layout: layout}
	for i := range e.Servers {
		if err := e.writeMyID(i); err != nil {
			return nil, err
		}
	}
	return e, nil
}

// StartEnsemble starts all servers of an ensemble on loopback, and waits until each serves clients. The context limits
// the wait, not the servers' lives. If a server does not start, all are killed, and the error quotes its log.
func StartEnsemble(ctx context.Context, spec EnsembleSpec) (*Ensemble, error) {
	if spec.Servers < 1 || spec.Observers < 0 {
		return nil, fmt.Errorf("an ensemble of %d servers and %d observers", spec.Servers, spec.Observers)
	}
	members, err := LoopbackMembers(spec.Servers + spec.Observers)
	if err != nil {
		return nil, err
	}
	e, err := NewEnsemble(spec, EnsembleLayout{Members: members})
	if err != nil {
		return nil, err
	}
	for i := range e.Servers {
		e.Servers[i], err = prepare(e.ServerSpec(i))
		if err != nil {
			return nil, err
		}
	}
	if err := e.launch(ctx, e.Servers); err != nil {
		return nil, err
	}
	return e, nil
}

// StartServers starts the given number of servers: one runs standalone, and several form an ensemble.
func StartServers(ctx context.Context, spec ServerSpec, servers int) (*Ensemble, error) {
	if servers > 1 {
		return StartEnsemble(ctx, spec.Ensemble(servers))
	}
	s, err := Start(ctx, spec)
	if err != nil {
		return nil, err
	}
	return &Ensemble{Servers: []*Server{s}}, nil
}

// Start writes the zoo.cfg of the servers with the given indexes (all by default), starts them in parallel, and waits
// until each serves. It skips servers that are already running. If one server fails to start, the others keep running.
func (e *Ensemble) Start(ctx context.Context, indexes ...int) error {
	return e.start(ctx, false, indexes)
}

// StartWithoutWaitingForQuorum is Start for servers that cannot serve yet: it waits only until they accept connections.
func (e *Ensemble) StartWithoutWaitingForQuorum(ctx context.Context, indexes ...int) error {
	return e.start(ctx, true, indexes)
}

func (e *Ensemble) start(ctx context.Context, listenOnly bool, which []int) error {
	if len(which) == 0 {
		for i := range e.Servers {
			which = append(which, i)
		}
	}
	errs := make([]error, len(e.Servers))
	var starting sync.WaitGroup
	for _, i := range which {
		if s := e.Servers[i]; s == nil || !s.Running() {
			starting.Go(func() { errs[i] = e.startOne(ctx, i, listenOnly) })
		}
	}
	starting.Wait()
	return errors.Join(errs...)
}

func (e *Ensemble) startOne(ctx context.Context, i int, listenOnly bool) error {
	spec := e.ServerSpec(i)
	spec.WaitOnlyForPort = listenOnly
	s, err := Start(ctx, spec)
	if err != nil {
		return fmt.Errorf("server.%d: %w", i+1, err)
	}
	e.Servers[i] = s
	return nil
}

// launch starts some servers in parallel and waits until each serves. If one does not, it kills all of them.
func (e *Ensemble) launch(ctx context.Context, servers []*Server) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var first error
	var failing sync.Once
	var starting sync.WaitGroup
	serving := make([]bool, len(servers))
	for i, s := range servers {
		starting.Go(func() {
			err := s.launch(ctx)
			serving[i] = err == nil
			if !serving[i] {
				failing.Do(func() { first = fmt.Errorf("%s: %w", filepath.Base(s.Dir), err) })
				cancel()
			}
		})
	}
	starting.Wait()
	if first == nil {
		return nil
	}
	errs := []error{first}
	for i, s := range servers {
		if serving[i] { // the servers that failed to start have already been killed
			errs = append(errs, s.Kill())
		}
	}
	return errors.Join(errs...)
}

// Restart starts the servers that have exited, without rewriting their zoo.cfg, and waits until each serves.
func (e *Ensemble) Restart(ctx context.Context) error {
	return e.launch(ctx, slices.DeleteFunc(e.startedServers(), (*Server).Running))
}

// startedServers returns the servers that have been started at least once.
func (e *Ensemble) startedServers() []*Server {
	return slices.DeleteFunc(slices.Clone(e.Servers), func(s *Server) bool { return s == nil })
}

// Addrs is the client addresses of the servers that have been started, separated by commas.
func (e *Ensemble) Addrs() string {
	var addrs []string
	for _, s := range e.startedServers() {
		addrs = append(addrs, s.Addr)
	}
	return strings.Join(addrs, ",")
}

// Leader waits until exactly one server leads, and returns its index in Servers.
func (e *Ensemble) Leader(ctx context.Context) (int, error) {
	var leading []int
	wait := responseTimeout
	err := poll(ctx, nil, func(context.Context) error {
		attempt, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		wait = min(2*wait, 10*responseTimeout) // a TLS handshake on an overloaded machine takes longer
		leading = ServersInMode(attempt, e.Servers, "leader")
		if len(leading) != 1 {
			return fmt.Errorf("%d servers lead", len(leading))
		}
		return nil
	})
	if err != nil {
		return -1, fmt.Errorf("the ensemble does not have one leader: %w", err)
	}
	return leading[0], nil
}

const responseTimeout = 200 * time.Millisecond

// ResponsiveServersInMode is like ServersInMode, but skips servers that do not answer within 200 ms, such as paused ones.
func (e *Ensemble) ResponsiveServersInMode(ctx context.Context, mode string) []int {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	return ServersInMode(ctx, e.Servers, mode)
}

// Followers are the indices of the servers that follow now, without observers.
func (e *Ensemble) Followers(ctx context.Context) []int {
	return ServersInMode(ctx, e.Servers, "follower")
}

// ServersInMode is the indices of the servers that are in a mode: leader, follower or observer. It leaves out those that are
// nil, do not run, or do not answer before the context ends.
func ServersInMode(ctx context.Context, servers []*Server, mode string) (list []int) {
	modes := make([]string, len(servers))
	var asking sync.WaitGroup
	for i, s := range servers {
		if s == nil || !s.Running() {
			continue
		}
		asking.Go(func() {
			if got, err := s.Mode(ctx); err == nil {
				modes[i] = got
			}
		})
	}
	asking.Wait()
	for i, got := range modes {
		if got == mode {
			list = append(list, i)
		}
	}
	return list
}

// Kill kills all servers and reaps them.
func (e *Ensemble) Kill() error {
	var errs []error
	for _, s := range e.startedServers() {
		errs = append(errs, s.Kill())
	}
	return errors.Join(errs...)
}

// Stop sends SIGTERM to all servers and reaps them. If the context ends first, it kills those that still run and
// returns an error.
func (e *Ensemble) Stop(ctx context.Context) error {
	errs := make([]error, len(e.Servers))
	var ending sync.WaitGroup
	for i, s := range e.startedServers() {
		ending.Go(func() { errs[i] = s.Stop(ctx) })
	}
	ending.Wait()
	return errors.Join(errs...)
}

package swarm

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"troupe/actors/sys/subprocess"
	"troupe/bench/servers"
)

const (
	maxPerProcess = 15_000 // maximum sessions per child process, to fit a limit of 16,384 file descriptors
	pollInterval  = 200 * time.Millisecond
	// stallTimeout ends a wait during which the sessions make no progress.
	stallTimeout = time.Minute
)

// ErrStalled means that the sessions have stopped making progress.
var ErrStalled = errors.New("the sessions make no progress")

// Swarm is a set of child processes that together run the client sessions of a Plan.
type Swarm struct {
	servers   int
	processes []*process
}

type process struct {
	child    *subprocess.Child
	ask, out *os.File
	statuses *json.Decoder
}

// Start starts the child processes that run a plan. self is the path of a binary that has the swarm subcommand. The
// sessions connect, all at once, at the first call of Status or Await.
func Start(self string, p Plan) (*Swarm, error) {
	s := &Swarm{servers: len(p.Servers)}
	for left := (p.Sessions + maxPerProcess - 1) / maxPerProcess; left > 0; left-- {
		part := p
		part.Sessions = p.Sessions / left
		p.FirstSession, p.Sessions = p.FirstSession+part.Sessions, p.Sessions-part.Sessions
		if err := s.spawn(self, part); err != nil {
			return nil, errors.Join(fmt.Errorf("start a client process: %w", err), s.Stop())
		}
	}
	return s, nil
}

func (s *Swarm) spawn(self string, p Plan) error {
	plan, err := json.Marshal(p)
	if err != nil {
		return err
	}
	stdin, ask, err := os.Pipe()
	if err != nil {
		return err
	}
	defer stdin.Close() // the child has a descriptor of its own
	out, stdout, err := os.Pipe()
	if err != nil {
		return errors.Join(err, ask.Close())
	}
	cmd := exec.Command(self, "bench", "scenario", Subcommand, string(plan))
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, stdout, os.Stderr
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=400") // one P avoids idle spinning, and a high GOGC limits the scanning of many stacks
	child, err := subprocess.Spawn(cmd)
	if err = errors.Join(err, stdout.Close()); err != nil {
		return errors.Join(err, ask.Close(), out.Close())
	}
	started := &process{child, ask, out, json.NewDecoder(out)}
	s.processes = append(s.processes, started)
	return started.statuses.Decode(new(Status))
}

// Status queries all child processes, and returns the sum of their counters.
func (s *Swarm) Status() (Status, error) {
	sum := Status{ReadyByServer: make([]int, s.servers)}
	for _, p := range s.processes {
		if _, err := p.ask.WriteString("\n"); err != nil {
			return sum, fmt.Errorf("a client process has ended: %w", err)
		}
	}
	for _, p := range s.processes {
		var one Status
		if err := p.statuses.Decode(&one); err != nil {
			return sum, fmt.Errorf("a client process has ended: %w", err)
		}
		sum.add(&one)
	}
	return sum, nil
}

// Await polls the status until it satisfies the predicate, and returns it. If no count of sessions, watches or events
// reaches a new high for stallTimeout, it returns the last status and ErrStalled.
func (s *Swarm) Await(ctx context.Context, done func(*Status) bool) (Status, error) {
	var best [3]int
	for progressed := time.Now(); ; {
		now, err := s.Status()
		if err != nil || done(&now) {
			return now, err
		}
		for i, n := range [...]int{now.ReadySessions() + now.ExpiredSessions, now.RegisteredWatches, now.FiredWatches} {
			if n > best[i] {
				best[i], progressed = n, time.Now()
			}
		}
		if time.Since(progressed) > stallTimeout {
			return now, fmt.Errorf("%w: %d are ready, %d have expired; last error: %s", ErrStalled, now.ReadySessions(), now.ExpiredSessions, now.LastError)
		}
		if err := servers.Sleep(ctx, pollInterval); err != nil {
			return now, err
		}
	}
}

// Pids returns the ids of the processes.
func (s *Swarm) Pids() (pids []int) {
	for _, p := range s.processes {
		pids = append(pids, p.child.Pid())
	}
	return pids
}

// Stop kills the processes. Their sessions are left to expire.
func (s *Swarm) Stop() (err error) {
	for _, p := range s.processes {
		err = errors.Join(err, p.child.Kill(), p.ask.Close(), p.out.Close())
	}
	return err
}

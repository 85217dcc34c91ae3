package swarm

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"time"
)

// Subcommand is the hidden subcommand of "troupe bench scenario" that calls Serve.
const Subcommand = "swarm"

// startBatch is how many sessions are started before the loop yields to those that have already connected. Otherwise
// all sessions would dial seconds before the first sends its connect request, which real clients never do.
const startBatch = 128

// sharedState is what the sessions of one process share.
type sharedState struct {
	Plan
	mu     sync.Mutex
	status Status
}

func (f *sharedState) update(change func(*Status)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change(&f.status)
}

// Serve is the main function of a child process that runs client sessions. plan is a Plan in JSON. Serve writes a
// Status at startup, and another for each line of input. The sessions connect when the first line arrives, and run
// until the process exits.
func Serve(plan string, in io.Reader, out io.Writer) error {
	f := new(sharedState)
	if err := json.Unmarshal([]byte(plan), &f.Plan); err != nil {
		return fmt.Errorf("the plan: %w", err)
	}
	if len(f.Servers) == 0 || f.Timeout <= 0 {
		return fmt.Errorf("the plan %s lacks servers or a timeout", plan)
	}
	f.status.ReadyByServer = make([]int, len(f.Servers))
	start := sync.OnceFunc(func() {
		for i := range f.Sessions {
			go newSession(f, f.FirstSession+i).run()
			if i%startBatch == startBatch-1 {
				time.Sleep(time.Microsecond)
			}
		}
	})
	for lines, statuses := bufio.NewScanner(in), json.NewEncoder(out); ; {
		var err error
		f.update(func(s *Status) { err = statuses.Encode(s) })
		if err != nil {
			return err
		}
		if !lines.Scan() {
			return lines.Err()
		}
		go start()
	}
}

package clients

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	sessionTimeout = time.Minute // requested session timeout; the servers may grant less
	// dialTimeout is how long a connecting writer waits for a server before it tries the next.
	dialTimeout, shortSilence = 2 * time.Second, 500 * time.Millisecond
	retryInterval             = 10 * time.Millisecond // pause between connection attempts, and between polls of the writers
)

// Options configure a group of writing test clients.
type Options struct {
	// Servers are the client addresses. Writer i first connects to server i modulo their number.
	Servers []string
	// ClientOptions has the writers' TLS settings and credentials.
	ClientOptions client.Options
	// Root is the path prefix of the writers' znodes, as in "/w". None of them may exist yet.
	Root    string
	Writers int
	// MaxInFlight is the number of requests that each writer keeps in flight, at least 1.
	MaxInFlight int
	// PaddingBytes is the number of bytes added to the data of most writes.
	PaddingBytes int
	// ThinkTime is a writer's pause before each request. It leaves CPU time to the servers.
	ThinkTime time.Duration
	// LeaveSilentServers makes writers leave a server that is silent for a few seconds, such as a paused or partitioned one.
	LeaveSilentServers bool
}

// Load is a set of running writers. Each has one session with an ephemeral znode, creates, sets and deletes znodes
// below its root, singly and in multis, and fails over to the next server.
type Load struct {
	Writers     []*Writer
	stop        context.CancelFunc
	writersDone sync.WaitGroup
}

// Start opens the sessions and starts the writers. The context bounds only this startup, not the running load. The
// caller must call Abandon.
func Start(ctx context.Context, o Options) (*Load, error) {
	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	l := &Load{stop: stop}
	connect := dialTimeout
	if o.LeaveSilentServers {
		connect = shortSilence
	}
	for i := range o.Writers {
		first := i % len(o.Servers)
		c, err := Open(client.Options{Servers: slices.Concat(o.Servers[first:], o.Servers[:first]), SessionTimeout: sessionTimeout,
			ConnectTimeout: connect, RetryPause: retryInterval, TLS: o.ClientOptions.TLS, Login: o.ClientOptions.Login, Auth: o.ClientOptions.Auth})
		if err == nil {
			l.Writers = append(l.Writers, &Writer{Client: c, Root: fmt.Sprint(o.Root, i), o: o})
			err = l.Writers[i].prepare(ctx)
		}
		if err != nil {
			l.Abandon()
			return nil, fmt.Errorf("start writer %d: %w", i, err)
		}
	}
	for _, w := range l.Writers {
		l.writersDone.Go(func() { w.writeLoop(life) })
	}
	return l, nil
}

// AckedWrites returns the number of acknowledged writes of all writers.
func (l *Load) AckedWrites() (n int64) {
	for _, w := range l.Writers {
		n += w.acknowledged.Load()
	}
	return n
}

// AwaitWrites waits until n more writes are acknowledged in total.
func (l *Load) AwaitWrites(ctx context.Context, n int64) error {
	goal := l.AckedWrites() + n
	return l.await(ctx, func() int64 { return goal - l.AckedWrites() })
}

// AwaitWritesPerWriter waits until n more writes are acknowledged to each writer.
func (l *Load) AwaitWritesPerWriter(ctx context.Context, n int64) error {
	var goals []int64
	for _, w := range l.Writers {
		goals = append(goals, w.acknowledged.Load()+n)
	}
	return l.await(ctx, func() (missing int64) {
		for i, w := range l.Writers {
			missing += max(0, goals[i]-w.acknowledged.Load())
		}
		return missing
	})
}

func (l *Load) await(ctx context.Context, missing func() int64) error {
	for missing() > 0 {
		if err := l.failure(); err != nil {
			return err
		}
		if err := servers.Sleep(ctx, retryInterval); err != nil {
			err = fmt.Errorf("%d more writes should be acknowledged: %w", missing(), err)
			for _, w := range l.Writers {
				err = errors.Join(err, fmt.Errorf("%s is %v; the last failure to connect: %v", w.Root, w.Session.State(), w.Session.Failure()))
			}
			return err
		}
	}
	return nil
}

func (l *Load) failure() (err error) {
	for _, w := range l.Writers {
		if failed := w.failed.Load(); failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", w.Root, *failed))
		}
	}
	return err
}

// Stop ends the writing, and waits until no request is in flight. The sessions stay open. It returns an error if a
// writer lost its session or had a request refused.
func (l *Load) Stop() error {
	l.stop()
	l.writersDone.Wait()
	return l.failure()
}

// Abandon stops the writers and drops their connections without closing the sessions, which then expire.
func (l *Load) Abandon() {
	l.stop()
	for _, w := range l.Writers {
		w.Session.Abandon()
	}
	l.writersDone.Wait()
}

// RequestLogs returns each writer's log, by its root.
func (l *Load) RequestLogs() map[string]RequestLog {
	all := map[string]RequestLog{}
	for _, w := range l.Writers {
		all[w.Root] = w.RequestLog()
	}
	return all
}

// LogsAfterRestore returns the writers' request logs without the requests that a restore to the given zxid undoes.
func (l *Load) LogsAfterRestore(to wire.Zxid) map[string]RequestLog {
	all := l.RequestLogs()
	for root, a := range all {
		all[root] = a.AfterRestore(to)
	}
	return all
}

// String reports the number of acknowledged writes, and the number with an unknown outcome.
func (l *Load) String() string {
	unknown := 0
	for _, account := range l.RequestLogs() {
		for _, e := range account {
			if !e.Answered {
				unknown++
			}
		}
	}
	return fmt.Sprintf("%d writes acknowledged, %d with an unknown outcome", l.AckedWrites(), unknown)
}

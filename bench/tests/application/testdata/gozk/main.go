// Command gozk has two programs for go-zookeeper, which run until SIGTERM: gozk election|handoff buggy|fixed.
package main

import (
	"context"
	"crypto/rand"
	"log"
	"os"
	"os/signal"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/go-zookeeper/zk"
)

const interval = 200 * time.Millisecond

var (
	isFixed = os.Args[2] == "fixed"
	openACL = zk.WorldACL(zk.PermAll)
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	go map[string]func(){"election": election, "handoff": handoff}[os.Args[1]]()
	<-ctx.Done()
}

// connect opens a session, and makes sure that a znode exists.
func connect(znode string) *zk.Conn {
	conn, _, err := zk.Connect(strings.Split(os.Getenv("TROUPE_SERVER"), ","), 8*time.Second, zk.WithLogInfo(false))
	if err != nil {
		log.Fatal(err)
	}
	for err != zk.ErrNodeExists {
		_, err = conn.Create(znode, nil, 0, openACL)
	}
	return conn
}

// election has two candidates. The bug: one that gets no reply to its create creates another znode.
func election() {
	// The limit outlasts the znode of a session that is about to expire.
	const maxPollsWithoutLeader = 100
	var polls [2]atomic.Int64
	for i := range polls {
		go campaign(connect("/election"), func(leads bool) {
			if leads {
				polls[0].Store(0)
				polls[1].Store(0)
			} else if polls[i].Add(1) > maxPollsWithoutLeader {
				log.Fatal("the election has stalled")
			}
		})
	}
}

func campaign(conn *zk.Conn, report func(leads bool)) {
	prefix := rand.Text()
	mine := ""
	for range time.Tick(interval) {
		if _, err := conn.Sync("/election"); err != nil {
			continue
		}
		queue, _, err := conn.Children("/election")
		if err != nil {
			continue
		}
		slices.SortFunc(queue, func(a, b string) int { return strings.Compare(a[len(prefix):], b[len(prefix):]) })
		if i := slices.IndexFunc(queue, func(name string) bool { return strings.HasPrefix(name, prefix) }); isFixed && i >= 0 {
			mine = queue[i]
		}
		if slices.Contains(queue, mine) {
			report(queue[0] == mine)
		} else if created, err := conn.Create("/election/"+prefix, nil, zk.FlagEphemeral|zk.FlagSequence, openACL); err == nil {
			mine = path.Base(created)
		}
	}
}

// handoff writes with one session, and then reads with another. The bug: no sync precedes the read.
func handoff() {
	writer := connect("/config")
	reader := connect("/config")
	for {
		written, err := writer.Set("/config", nil, -1)
		time.Sleep(interval) // the message to the reader takes longer than a healthy follower lags
		if err == nil && isFixed {
			_, err = reader.Sync("/config")
		}
		if err != nil {
			continue
		}
		if _, read, err := reader.Get("/config"); err == nil && read.Version < written.Version {
			log.Fatalf("read version %d after version %d was written", read.Version, written.Version)
		}
	}
}

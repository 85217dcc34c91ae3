//go:build integration

package stock_test

import (
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// waitTimeout limits every wait in these tests.
const waitTimeout = time.Minute

// sharedConfig is the zoo.cfg for all suites. Session timeouts are short enough to test expiry, and long enough for a
// CPU-starved client. Ticks are long enough that a CPU-starved server does not detect a pause. Containers and TTL nodes
// are reaped quickly.
var sharedConfig = []string{
	"tickTime=1000",
	"minSessionTimeout=4000",
	"maxSessionTimeout=30000",
	"maxClientCnxns=500",
	"extendedTypesEnabled=true",
	"znode.container.checkIntervalMs=200",
}

// common are the servers that most suites share.
var common = map[deployment]*sharedServers{standalone: {}, ensemble: {}}

// sharedServers are servers that start on first use.
type sharedServers struct {
	start   sync.Once
	servers *group
	failed  error // error from starting the servers
}

func TestMain(m *testing.M) {
	if len(os.Args) == 4 && os.Args[1] == goDriverArg {
		if err := runGoDriver(os.Args[2], os.Args[3]); err != nil {
			log.Fatal(err)
		}
		return
	}
	servertest.SetParallelism(4) // these tests mostly wait, so several can run at once
	os.Exit(servertest.Run(m, endShared))
}

func endShared(status int) (err error) {
	for f, shared := range common {
		if shared.servers == nil {
			continue
		}
		if status != 0 {
			fmt.Printf("the logs of what was shared, %s:\n%s\n", f, shared.servers.logs())
		}
		err = errors.Join(err, shared.servers.Kill())
	}
	return err
}

// kind returns the server under test: Troupe or Apache ZooKeeper.
func kind() servers.Kind {
	if os.Getenv("TROUPE_TARGET") == string(servers.Apache) {
		return servers.Apache
	}
	return servers.Troupe
}

// client marks a client's test as parallel, and skips it in short mode.
func client(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts real servers and clients")
	}
	t.Parallel()
}

// program returns an error that names the Debian package to install if a program is missing.
func program(path, debian string) error {
	if _, err := exec.LookPath(path); err != nil {
		return fmt.Errorf("Debian's package %s is needed: %w", debian, err)
	}
	return nil
}

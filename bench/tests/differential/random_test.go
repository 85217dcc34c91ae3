//go:build integration

package differential

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

var (
	seed = flag.Uint64("seed", 1, "of the first episode of random requests")
	ops  = flag.Int("ops", 6000, "random requests in all")
)

const (
	episodeOps  = 10000 // maximum number of requests on one pair of fresh servers
	minOps      = 700   // minimum number of requests per pair of servers, since fewer are not worth the startup time
	shrinkTries = 200
)

// variant is a configuration of the random differential test: deployment, settings and pipelining.
type variant struct {
	name       string
	burst      int // maximum number of requests in one TCP segment
	config     []string
	deployment deployment
	reference  servers.Kind
}

var variants = []variant{
	{"pipelined", 40, nil, standalone, servers.Apache},
	{"pipelined through followers", 40, nil, ensemble, servers.Apache},
	// Apache checks hard limits against usage counts that lag behind pipelined requests.
	{"one by one with hard quotas", 1, []string{"enforceQuota=true"}, standalone, servers.Apache},
	{"one by one with hard quotas through followers", 1, []string{"enforceQuota=true"}, ensemble, servers.Apache},
	{"short bursts without ACLs", 5, []string{"skipACL=yes"}, standalone, servers.Apache},
	{"short bursts without ACLs through followers", 5, []string{"skipACL=yes"}, ensemble, servers.Apache},
}

// TestRandom_RepliesMatchApache sends seeded random requests to fresh Apache ZooKeeper and Troupe servers, and compares
// the replies. Each failure names the seed that reproduces it.
func TestRandom_RepliesMatchApache(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.ClassPath(t)
	t.Parallel()
	total := *ops
	per := max(min(episodeOps, (total+len(variants)-1)/len(variants)), minOps)
	for i, done := 0, 0; done < total && !t.Failed(); i, done = i+1, done+per {
		v := variants[i%len(variants)]
		s := *seed + uint64(i/len(variants))
		t.Run(fmt.Sprintf("%s/seed=%d", v.name, s), func(t *testing.T) { episode(t, v, s, per) })
	}
}

func TestRandom_RepliesMatchNewestApache(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	for _, f := range []deployment{standalone, ensemble} {
		t.Run(string(f), func(t *testing.T) { episode(t, variant{"pipelined", 40, nil, f, newestApache}, *seed, minOps) })
	}
}

func episode(t *testing.T, v variant, seed uint64, ops int) {
	began := time.Now()
	pair := startPair(t, v)
	g := NewRequestGenerator(seed, v.burst, v.deployment == ensemble)
	var steps []ScriptStep
	for n := 0; n < ops; {
		step, count := g.Next()
		steps, n = append(steps, *step), n+count
		difference, err := pair.Run(step)
		if err != nil {
			t.Fatalf("seed %d, request %d: %v", seed, n, err)
		}
		if difference != nil {
			t.Errorf("seed %d, request %d: %s", seed, n, difference)
			shrink(t, v, steps)
			return
		}
	}
	t.Logf("%d requests in %.1f s; Apache was woken %d times", ops, time.Since(began).Seconds(), pair.UnblockingPings())
}

// startPair starts an empty Apache ZooKeeper and an empty Troupe, configured not to expire sessions or reap znodes.
func startPair(t *testing.T, v variant) *ServerPair {
	t.Helper()
	config := append([]string{"maxSessionTimeout=3600000", "extendedTypesEnabled=true",
		"znode.container.checkIntervalMs=36000000", SuperUserConfig}, v.config...)
	jvm := []string{"-Dznode.container.checkIntervalMs=36000000", "-Dzookeeper.forceSync=no"}
	pair := NewServerPair(start(t, v.deployment, v.reference, config, jvm), start(t, v.deployment, servers.Kind(*subject), config, jvm))
	t.Cleanup(pair.Close)
	return pair
}

// shrink prints a minimal sequence of steps that still shows the difference.
func shrink(t *testing.T, v variant, steps []ScriptStep) {
	attempt := 0
	fails := func(steps []ScriptStep) (failed bool) {
		attempt++
		t.Run(fmt.Sprintf("shrink/%d", attempt), func(t *testing.T) {
			pair := startPair(t, v)
			for i := range steps {
				difference, err := pair.Run(&steps[i])
				failed = difference != nil
				if failed || err != nil {
					return
				}
			}
		})
		return failed
	}
	if !fails(steps) {
		t.Log("does not repeat")
		return
	}
	var text strings.Builder
	for _, step := range Shrink(steps, shrinkTries, fails) {
		text.WriteString(step.Text() + "\n")
	}
	t.Logf("as a script, with the configuration %q:\n%s", v.config, text.String())
}

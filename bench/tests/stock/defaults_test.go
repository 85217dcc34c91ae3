//go:build integration

package stock_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	zkclient "troupe/wire/client"
)

// clientPorts is a way to open the client ports of a self-managed ensemble.
type clientPorts struct {
	name   string
	inGate bool
	ways   []security // how the clients connect
	// addedLater is true if the servers get their TLS port after the bootstrap, which has stored their lines.
	addedLater bool
	config     []string
}

var (
	bothWays        = []security{plaintext, {mTLS: true}}
	waysOfPortUsage = []clientPorts{
		{name: "plaintext", ways: []security{plaintext}},
		{name: "both ports", ways: bothWays, inGate: true, config: []string{"clientPortAddress=0.0.0.0"}},
		{name: "plaintext on loopback, as in the chart", ways: []security{{mTLS: true}}},
		{name: "TLS added later", ways: bothWays, addedLater: true},
	}
	curators = []driverKind{
		{"curator-3.9", true, mTLSAndSASL, javaDriverOn(servertest.ApacheVersion, "CuratorCache")},
		{"curator-3.10", true, mTLSAndSASL, javaDriverOn(servertest.NewestApacheVersion, "CuratorCache")},
	}
	// tunedInMatrix names the other drivers whose settings in TestMatrix differ from the library's defaults.
	tunedInMatrix = []string{currentKazoo, "aiozk", "node"}
)

// TestDefaults_SessionsSurviveRollingRestarts: Curator's ensemble tracker replaces the connection string with what it
// reads in /zookeeper/config. The first reconnect may still use the old one.
func TestDefaults_SessionsSurviveRollingRestarts(t *testing.T) {
	full := isFullMatrix(t)
	if kind() != servers.Troupe {
		t.Skip("ZooKeeper has no self-managed ensembles")
	}
	kinds := slices.Clone(curators)
	for _, k := range driverKinds {
		if full && slices.Contains(tunedInMatrix, k.name) {
			kinds = append(kinds, k)
		}
	}
	for _, ports := range waysOfPortUsage {
		if !ports.inGate && !full {
			continue
		}
		t.Run(ports.name, func(t *testing.T) {
			e := startSelfManaged(t, ports)
			var drivers []*driver
			for _, way := range ports.ways {
				for _, k := range kinds {
					if k.supports.covers(way) {
						drivers = append(drivers, e.startDriver(k, way))
					}
				}
			}
			before := e.sessionsOf(drivers)
			for range 2 {
				e.restartInTurn()
				if after := e.sessionsOf(drivers); !slices.Equal(after, before) {
					t.Fatalf("sessions after a rolling restart = %v, want %v", after, before)
				}
			}
		})
	}
}

// selfManaged is an ensemble of three that has written its own server.N lines.
type selfManaged struct {
	*testing.T
	credentials *credentials
	servers     []*servers.Server
	addrs       map[security][]string
}

func startSelfManaged(t *testing.T, p clientPorts) *selfManaged {
	e := &selfManaged{T: t, credentials: newCredentials(t, security{mTLS: true}, nil), addrs: make(map[security][]string)}
	ports, err := servers.ReserveFreePorts(6)
	require.NoError(t, err)
	address := func(i int) string { return fmt.Sprint("127.0.0.1:", ports[i]) }
	var later [][]string
	for i := range 3 {
		spec := serverSpec(t, t.TempDir(), "tickTime=500", "initLimit=60", "ensemble.size=3", "ensemble.address="+address(i),
			"ensemble.servers="+strings.Join([]string{address(0), address(1), address(2)}, ","), "quorumSecret=a secret of these servers")
		config := slices.Concat(spec.Config, p.config)
		tlsLines := []string{fmt.Sprint("secureClientPort=", ports[3+i]), "ssl.handshakeDetectionTimeoutMillis=60000",
			"ssl.keyStore.location=" + e.credentials.path("server.pem"), "ssl.trustStore.location=" + e.credentials.path("ca.pem")}
		if p.addedLater {
			later = append(later, tlsLines)
		} else if slices.Contains(p.ways, security{mTLS: true}) {
			config = append(config, tlsLines...)
		}
		s, err := servers.Start(t.Context(), servers.ServerSpec{Kind: spec.Kind, Binary: spec.Binary, Dir: spec.Dir, Config: config, WaitOnlyForPort: true})
		require.NoError(t, err)
		t.Cleanup(func() {
			if t.Failed() {
				t.Logf("the log of %s:\n%s", s.Addr, s.LogTail())
			}
			require.NoError(t, s.Kill())
		})
		e.servers = append(e.servers, s)
		e.addrs[plaintext] = append(e.addrs[plaintext], s.Addr)
		e.addrs[security{mTLS: true}] = append(e.addrs[security{mTLS: true}], address(3+i))
	}
	e.awaitServing()
	for i, lines := range later {
		zooCfg, err := os.OpenFile(filepath.Join(e.servers[i].Dir, "zoo.cfg"), os.O_APPEND|os.O_WRONLY, 0)
		require.NoError(t, err)
		_, err = fmt.Fprintln(zooCfg, strings.Join(lines, "\n"))
		require.NoError(t, errors.Join(err, zooCfg.Close()))
	}
	if p.addedLater {
		e.restartInTurn()
	}
	return e
}

func (e *selfManaged) awaitServing() {
	for _, s := range e.servers {
		require.NoError(e.T, s.WaitServing(wait.WithTimeout(e.T, waitTimeout)))
	}
}

func (e *selfManaged) restartInTurn() {
	for _, s := range e.servers {
		require.NoError(e.T, s.Restart(wait.WithTimeout(e.T, waitTimeout)))
		e.awaitServing()
	}
}

func (e *selfManaged) startDriver(k driverKind, way security) *driver {
	name := fmt.Sprint(k.name, "-", way)
	ctx := wait.WithTimeout(e.T, waitTimeout)
	c, err := zkclient.Dial(ctx, zkclient.Options{Servers: e.addrs[plaintext], SessionTimeout: waitTimeout, ConnectTimeout: waitTimeout})
	require.NoError(e.T, err)
	for _, path := range []string{"/cache", "/writes", "/writes/" + name} {
		if _, err := c.Create(ctx, path, nil, wire.OpenACL, wire.ModePersistent); !errors.Is(err, wire.NodeExists) {
			require.NoError(e.T, err)
		}
	}
	require.NoError(e.T, c.Close(ctx))
	cmd := k.command(e.T)
	cmd.Env = append(cmd.Environ(), "DRIVER_DEFAULTS=1")
	if way.mTLS {
		cmd.Env = append(cmd.Env, e.credentials.driverEnv(testUser)...)
	}
	return startDriver(e.T, name, cmd, strings.Join(e.addrs[way], ","), waitTimeout)
}

var sessionID = regexp.MustCompile(`sid=(0x[0-9a-f]+)`)

// sessionsOf waits until each driver can write, and returns the ids of their sessions.
func (e *selfManaged) sessionsOf(drivers []*driver) (ids []string) {
	for _, d := range drivers {
		before := d.successful
		wait.Within(e.T, 2*waitTimeout, d.name+" writes", func() bool {
			require.NoError(e.T, d.write(1, 1))
			return d.successful > before
		})
	}
	wait.Within(e.T, waitTimeout, "each driver has one connection", func() bool {
		ids = nil
		for _, s := range e.servers {
			connections, err := s.FourLetterWord(e.Context(), "cons")
			require.NoError(e.T, err)
			for _, found := range sessionID.FindAllStringSubmatch(connections, -1) {
				ids = append(ids, found[1])
			}
		}
		return len(ids) == len(drivers)
	})
	slices.Sort(ids)
	return ids
}

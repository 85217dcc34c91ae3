//go:build integration

package takeover

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/clienttest"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// waitTimeout bounds every wait.
const waitTimeout = time.Minute

// sessionTimeout outlasts the restart of a server.
const sessionTimeout = 40 * time.Second

// debian is Debian's version of ZooKeeper; the others are fetched by Maven.
const debian = "3.8.0"

func TestMain(m *testing.M) { os.Exit(servertest.Run(m)) }

// dial begins or resumes a session. It tries again while the servers elect a leader.
func dial(t *testing.T, o client.Options) *client.Conn {
	t.Helper()
	o.SessionTimeout, o.ConnectTimeout = cmp.Or(o.SessionTimeout, sessionTimeout), waitTimeout/4
	return clienttest.Dial(t, o)
}

// fetching keeps two runs of Maven from writing the same files.
var fetching sync.Mutex

// jars returns the class path of a ZooKeeper version: its own jars, followed by its dependencies from Debian.
func jars(t *testing.T, version string) string {
	t.Helper()
	servertest.RequireDependency(t, servers.CheckInstalled(servers.Apache))
	if version == debian {
		return servers.ClassPath
	}
	home, err := os.UserHomeDir()
	if err != nil {
		t.Fatal(err)
	}
	names := []string{"zookeeper"}
	if !strings.HasPrefix(version, "3.4.") && version != "3.5.3-beta" {
		names = append(names, "zookeeper-jute")
	}
	fetching.Lock()
	defer fetching.Unlock()
	var path []string
	for _, name := range names {
		jar := filepath.Join(home, ".m2/repository/org/apache/zookeeper", name, version, name+"-"+version+".jar")
		if _, err := os.Stat(jar); err != nil {
			out, failed := exec.Command("mvn", "-q", "-B", "dependency:get", "-Dtransitive=false",
				"-Dartifact=org.apache.zookeeper:"+name+":"+version).CombinedOutput()
			if failed != nil {
				servertest.RequireDependency(t, fmt.Errorf("fetch ZooKeeper %s with Maven: %w\n%s", version, failed, out))
			}
			if _, err := os.Stat(jar); err != nil {
				servertest.RequireDependency(t, err)
			}
		}
		path = append(path, jar)
	}
	return strings.Join(append(path, servers.ClassPath, "/usr/share/java/log4j-1.2.jar"), ":")
}

// site is a directory and a port on which ZooKeeper and Troupe run in turn.
type site struct {
	*testing.T
	*servers.Server
	dir    string
	port   int
	config []string
}

func newSite(t *testing.T, config ...string) *site {
	t.Helper()
	ports, err := servers.ReserveFreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	s := &site{T: t, dir: t.TempDir(), port: ports[0], config: append(slices.Clone(config), fmt.Sprintf("clientPort=%d", ports[0]))}
	t.Cleanup(func() {
		if s.Server == nil {
			return
		}
		if t.Failed() {
			t.Logf("%s", s.LogTail())
		}
		require.NoError(s.T, s.Kill())
	})
	return s
}

// apache starts Apache ZooKeeper.
func (s *site) apache(version string, properties ...string) {
	s.Helper()
	args := []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dzookeeper.extendedTypesEnabled=true"}
	s.start(servers.ServerSpec{Kind: servers.Apache, ClassPath: jars(s.T, version), Args: append(args, properties...), JVMHeap: "256m"})
}

// troupe starts Troupe.
func (s *site) troupe() {
	s.Helper()
	s.start(servers.ServerSpec{Kind: servers.Troupe, Binary: servertest.TroupeBinary(s.T)})
}

func (s *site) start(spec servers.ServerSpec) {
	s.Helper()
	spec.Dir, spec.Config = s.dir, s.config
	server, err := servers.Start(wait.WithTimeout(s.T, waitTimeout), spec)
	require.NoError(s.T, err)
	s.Server = server
}

func (s *site) dial(o client.Options) *client.Conn {
	s.Helper()
	o.Servers = []string{s.Addr}
	c := dial(s.T, o)
	require.NoError(s.T, c.AddAuth(wait.WithTimeout(s.T, waitTimeout), "digest", []byte("super:secret")))
	return c
}

// use runs a function in a new session, and retries in another session after a connection loss.
func (s *site) use(do func(*client.Conn) error) {
	s.Helper()
	wait.Until(s.T, "a connection lasts", func() bool {
		c := dial(s.T, client.Options{Servers: []string{s.Addr}})
		err := errors.Join(do(c), c.Close(wait.WithTimeout(s.T, waitTimeout)))
		if errors.Is(err, client.ErrConnectionLost) || errors.Is(err, client.ErrNotSent) {
			return false
		}
		require.NoError(s.T, err)
		return true
	})
}

// log returns the logs of all servers that have run at this site.
func (s *site) log() string {
	s.Helper()
	text, err := os.ReadFile(s.LogPath)
	require.NoError(s.T, err)
	return string(text)
}

// superDigest lets super:secret read everything.
const superDigest = "super:lK75jTNcA+U9vtVEw5vB51mj/w4="

// node is a znode as clients see it.
type node struct {
	data string
	acl  string
	stat wire.Stat
}

// dump reads the whole tree, except the znodes that differ from server to server.
func (s *site) dump() map[string]node {
	s.Helper()
	c, all := s.dial(client.Options{}), make(map[string]node)
	var visit func(path string)
	visit = func(path string) {
		data, stat, err := c.Get(wait.WithTimeout(s.T, waitTimeout), path, false)
		require.NoError(s.T, err)
		acl, _, err := c.GetACL(wait.WithTimeout(s.T, waitTimeout), path)
		require.NoError(s.T, err)
		children, _, err := c.Children(wait.WithTimeout(s.T, waitTimeout), path, false)
		require.NoError(s.T, err)
		if path != "/zookeeper/config" && path != "/zookeeper" {
			all[path] = node{string(data), fmt.Sprint(acl), stat}
		}
		for _, child := range children {
			visit(strings.TrimSuffix(path, "/") + "/" + child)
		}
	}
	visit("/")
	require.NoError(s.T, c.Close(wait.WithTimeout(s.T, waitTimeout)))
	return all
}

// wantSameTree fails unless two dumps are equal.
func (s *site) wantSameTree(got, want map[string]node) {
	s.Helper()
	for path, w := range want {
		if g, ok := got[path]; !ok {
			s.Errorf("%s is missing", path)
		} else if g != w {
			s.Errorf("%s:\ngot  %.300v\nwant %.300v", path, g, w)
		}
	}
	for path := range got {
		if _, ok := want[path]; !ok {
			s.Errorf("%s exists, want it absent", path)
		}
	}
}

// checksums returns the checksums of ZooKeeper's files.
func (s *site) checksums() map[string]string {
	s.Helper()
	sums := make(map[string]string)
	root := filepath.Join(s.dir, "data", "version-2")
	require.NoError(s.T, filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		h := sha256.New()
		_, err = io.Copy(h, f)
		sums[path] = fmt.Sprintf("%x", h.Sum(nil))
		return errors.Join(err, f.Close())
	}))
	return sums
}

//go:build integration

package logins_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire/client"
)

func TestMain(m *testing.M) {
	servertest.SetParallelism(4) // the tests mostly wait out the delay after a wrong password
	os.Exit(servertest.Run(m))
}

const jaas = `Server {
       org.apache.zookeeper.server.auth.DigestLoginModule required
       user_super="adminsecret"
       user_bob="bobsecret"
       user_ann="ann's \"secret\"";
};
Bob { org.apache.zookeeper.server.auth.DigestLoginModule required username="bob" password="bobsecret"; };
Ann { org.apache.zookeeper.server.auth.DigestLoginModule required username="ann" password="ann's \"secret\""; };
Super { org.apache.zookeeper.server.auth.DigestLoginModule required username="super" password="adminsecret"; };
Wrong { org.apache.zookeeper.server.auth.DigestLoginModule required username="bob" password="bobsecre"; };
Unknown { org.apache.zookeeper.server.auth.DigestLoginModule required username="eve" password="bobsecret"; };
`

// write makes a file that only its owner may read.
func write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// start starts Troupe or Apache ZooKeeper with Java system properties, which both read from JVM flags.
func start(t *testing.T, kind servers.Kind, properties ...string) *servers.Server {
	t.Helper()
	return startWith(t, kind, []string{"admin.enableServer=false"}, properties...)
}

// startWith starts a server with further lines in its zoo.cfg.
func startWith(t *testing.T, kind servers.Kind, lines []string, properties ...string) *servers.Server {
	t.Helper()
	spec := servers.ServerSpec{Kind: kind, Dir: t.TempDir(), Config: lines}
	if kind == servers.Apache {
		spec.ClassPath = servertest.ClassPath(t)
		spec.Args = append([]string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"}, properties...)
	} else {
		spec.Binary = servertest.TroupeBinary(t)
		spec.Env = []string{"SERVER_JVMFLAGS=" + strings.Join(properties, " ")}
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	s, err := servers.Start(ctx, spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			log, _ := os.ReadFile(s.LogPath)
			t.Logf("%s's log:\n%s", kind, log)
		}
		if err := s.Kill(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// awaitLog waits until a text appears in a server's log the given number of times, and calls a function meanwhile.
func awaitLog(t *testing.T, s *servers.Server, what string, times int, meanwhile func()) {
	t.Helper()
	wait.NoError(t, func() error {
		log, err := os.ReadFile(s.LogPath)
		if err == nil && strings.Count(string(log), what) >= times {
			return nil
		}
		meanwhile()
		return fmt.Errorf("the log does not say %q %d times (%v)", what, times, err)
	})
}

// provider enables the sasl scheme and DIGEST-MD5 on an Apache server.
var provider = []string{"-Dzookeeper.authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider", "-Dzookeeper.fips-mode=false"}

// java runs the Java client in testdata/Logins.java with the given system properties, and returns its output.
func java(t *testing.T, properties []string, server string, sections ...string) string {
	t.Helper()
	classes, err := servertest.CompileJava("testdata", servertest.ClassPath(t))
	if err != nil {
		t.Fatal(err)
	}
	args := append([]string{"-cp", classes + ":" + servertest.ClassPath(t), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=off"}, properties...)
	cmd := exec.Command("java", append(append(args, "Logins", server), sections...)...)
	var errs strings.Builder
	cmd.Stderr = &errs
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s%s", err, out, errs.String())
	}
	return string(out)
}

// options returns client options that authenticate with a JAAS section; with "", they do not authenticate.
func options(t *testing.T, s *servers.Server, file, section string, more ...string) client.Options {
	t.Helper()
	o := client.Options{Servers: []string{s.Addr}, SessionTimeout: 40 * time.Second, ConnectTimeout: time.Minute}
	if section == "" {
		return o
	}
	properties := map[string]string{"java.security.auth.login.config": file, "zookeeper.sasl.clientconfig": section}
	for _, p := range more {
		name, value, _ := strings.Cut(strings.TrimPrefix(p, "-D"), "=")
		properties[name] = value
	}
	login, err := config.ClientSASL(properties)
	if err != nil {
		t.Fatal(err)
	}
	o.Login = func(server string) (client.Login, error) { return login(server) }
	return o
}

// kinds are the server implementations under test. Apache ZooKeeper is included only in long runs.
func kinds() []servers.Kind {
	if servertest.LongTestsEnabled() {
		return []servers.Kind{servers.Apache, servers.Troupe}
	}
	return []servers.Kind{servers.Troupe}
}

// wantSameResults compares the outcomes on Troupe and on Apache ZooKeeper, if both have run.
func wantSameResults(t *testing.T, what string, answers map[servers.Kind]string) {
	t.Helper()
	if a, b := answers[servers.Apache], answers[servers.Troupe]; a != b && len(answers) > 1 {
		t.Errorf("%s: the results differ. Apache ZooKeeper:\n%s\nTroupe:\n%s", what, a, b)
	}
}

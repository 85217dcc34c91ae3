//go:build integration

package grants_test

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// java runs a class of a directory in testdata as the user app, and returns its output.
func (s *site) java(classPath, dir string, args ...string) string {
	t := s.t
	t.Helper()
	classes, err := servertest.CompileJava("testdata/"+dir, classPath)
	require.NoError(t, err)
	s.write("client.conf", fmt.Sprintf(`Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="app" password=%q; };`, password))
	flags := []string{"-cp", classes + ":" + classPath, "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
		"-Djava.security.auth.login.config=" + s.path("client.conf"), "-Dzookeeper.fips-mode=false"}
	out, err := exec.CommandContext(wait.WithTimeout(t, 5*time.Minute), "java", append(flags, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

func TestCurator_RecipesWorkUnderAGrant(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	classPath := servertest.CuratorClassPath(t)
	s := startTeams(t)
	out := s.java(classPath, "curator", "Recipes", s.Addr, "/teams/app/plain", s.Addr+"/teams/app", "/chrooted")
	wantText(t, "Curator", out, "confined", "passed /teams/app/plain", "passed /chrooted")
}

// TestKafka_WorksWithTheManualsGrants has no chroot, so Kafka's znodes are siblings of the other teams'.
func TestKafka_WorksWithTheManualsGrants(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	classPath := servertest.KafkaClassPath(t)
	var lines []string
	for name := range strings.FieldsSeq(kafkaNamesInManual(t)) {
		lines = append(lines, "/"+name+" rw sasl:app")
	}
	s := newFiles(t, lines...).start()
	create(t, s.super, "/billing")
	_, err := s.super.SetACL(t.Context(), "/", append([]wire.ACL{{Perms: wire.PermCreate | wire.PermDelete, ID: wire.ID{Scheme: "sasl", ID: "app"}}}, wire.ReadACL...),
		client.AnyVersion)
	require.NoError(t, err)
	ports, err := servers.ReserveFreePorts(1)
	require.NoError(t, err)
	defer servers.ReleasePorts(ports...)
	s.write("kafka.properties", fmt.Sprintf("broker.id=1\nlog.dirs=%s\nlog.cleaner.enable=false\nlisteners=PLAINTEXT://127.0.0.1:%d\nzookeeper.connect=%s\n",
		s.path("kafka"), ports[0], s.Addr))
	out := s.java(classPath, "kafka", "Topic", s.path("kafka.properties"))
	wantText(t, "Kafka", out, "read first", "deleted")
	if strings.Contains(out, "NoAuth") {
		t.Errorf("a request of Kafka was refused:\n%s", out)
	}
	wantError(t, "Kafka's user deletes another team's znode", s.dial("app").Delete(t.Context(), "/billing", client.AnyVersion), wire.NoAuth)
}

func kafkaNamesInManual(t *testing.T) string {
	page, err := os.ReadFile("../../../cmd/troupe/manual/access-control.md")
	require.NoError(t, err)
	names := regexp.MustCompile("(?s)```text\n(admin .*?)```").FindSubmatch(page)
	if names == nil {
		t.Fatal("the manual has no list of Kafka's znodes")
	}
	return string(names[1])
}

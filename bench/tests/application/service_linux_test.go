//go:build integration

package application

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/servers"
	"troupe/bench/tests/library"
	"troupe/bench/tests/servertest"
)

var realServices = flag.Bool("services", false, "run Patroni, Kafka, Dubbo, Curator and the services that take minutes")

const (
	serviceFailed = "FAILED: the application failed: the "
	servicePassed = "PASSED: the application succeeded"
)

func TestService_VerdictNamesWhatItHasLost(t *testing.T) {
	t.Parallel()
	servertest.RequireDependency(t, library.CheckInstalled(library.Kazoo))
	file, err := filepath.Abs("testdata/service.py")
	require.NoError(t, err)
	const localSessions = "--config localSessionsEnabled=true,localSessionsUpgradingEnabled=true " // the leader does not list them
	for bug, c := range map[string]struct{ flags, verdict, check string }{
		"registration": {"--grace 10s --faults expire-session", serviceFailed + `ephemeral znode /workers/\S+ has not come back`, "app-registers  VIOLATED"},
		"watch":        {"--grace 10s --faults expire-session", serviceFailed + "watch on /config has not come back", "app-watches  VIOLATED"},
		"orphan":       {"--grace 10s --faults lose-replies", serviceFailed + `ephemeral znode /election/n-\d+ is orphaned`, `(?s)The lost replies that concern /election/n-.*app-no-orphan  VIOLATED`},
		"none": {localSessions + "--grace 1h --faults expire-session",
			servicePassed, "app-registers  holds\n.*app-watches  holds\n.*app-no-orphan  holds"},
	} {
		for seed := 1; seed <= max(1, *seeds); seed++ {
			flags := fmt.Sprint("--seed ", seed)
			if *seeds == 0 {
				flags = lightLoad + "--for 1ms " + c.flags
			}
			t.Run(fmt.Sprint(bug, "/", seed), func(t *testing.T) {
				t.Parallel()
				expectReport(t, chaosCommand(t, "--service --strict "+flags, python, file, bug), c.verdict, c.check)
			})
		}
	}
}

func TestService_MustNotExitByItself(t *testing.T) {
	t.Parallel()
	expectReport(t, chaosCommand(t, lightLoad+"--service", "sh", "-c", `"$TROUPE" cli ls /`),
		serviceFailed+"service exited by itself, with status 0", "app-registers  not checked: the service ended first")
}

func TestJSON_IsAllOfTheStandardOutput(t *testing.T) {
	t.Parallel()
	cmd := chaosCommand(t, lightLoad+"--service --json", "echo", "no JSON")
	out, err := cmd.Output()
	var got struct {
		Code    string
		Verdict string
		Runs    []struct{ Checks []any }
	}
	require.NoError(t, json.Unmarshal(out, &got))
	if cmd.ProcessState.ExitCode() != 1 || got.Code != "Failed" || !strings.HasPrefix(got.Verdict, serviceFailed) || len(got.Runs[0].Checks) == 0 {
		t.Errorf("%v, want status 1, and a failed run with its checks:\n%s", err, out)
	}
}

func skipUnlessRealServices(t *testing.T) {
	t.Helper()
	if !*realServices {
		t.Skip("takes minutes: pass -services")
	}
}

func freeAddress(t *testing.T) string {
	ports, err := servers.ReserveFreePorts(1)
	require.NoError(t, err)
	return fmt.Sprint("127.0.0.1:", ports[0])
}

func TestRealService_SmallImitations(t *testing.T) {
	t.Parallel()
	skipUnlessRealServices(t)
	file, err := filepath.Abs("testdata/imitations.py")
	require.NoError(t, err)
	const deleted = "in doubt: the service has itself deleted the ephemeral znode /members/a"
	const unregistered = serviceFailed + "ephemeral znode /members/a has not come back"
	for name, c := range map[string]struct{ flags, script, verdict, check string }{
		"late":              {verdict: unregistered, check: "app-registers  VIOLATED"},
		"unrelated":         {verdict: unregistered, check: "app-registers  VIOLATED"},
		"deaf":              {verdict: serviceFailed + "child watch on /tasks has come back in only 1 of 2", check: "app-watches  VIOLATED"},
		"deaf_late":         {verdict: serviceFailed + "child watch on /tasks has come back in only 1 of 2", check: "app-watches  VIOLATED"},
		"moves_on":          {verdict: "PASSED: the application is in doubt: the ephemeral znode /tasks/orders/owner is gone", check: "app-registers  in doubt"},
		"steps_down":        {verdict: "PASSED: the application is " + deleted, check: "app-registers  in doubt"},
		"steps_down/strict": {flags: "--strict", verdict: "FAILED: the application failed: " + deleted, check: "app-registers  VIOLATED"},
		"exits":             {verdict: serviceFailed + "service exited by itself.*restart loop", check: "app-succeeds  VIOLATED"},
		"exits/loop":        {flags: "--strict --grace 2m", script: `while :; do "$@"; sleep 1; done`, verdict: servicePassed, check: "app-registers  holds"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			function, _, _ := strings.Cut(name, "/")
			flags := lightLoad + "--service --grace 15s --faults expire-session,drop-connections " + c.flags
			expectReport(t, chaosCommand(t, flags, "sh", "-c", cmp.Or(c.script, `exec "$@"`), "sh", python, file, function), c.verdict, c.check)
		})
	}
}

// expectJavaServicePasses runs the class Main of a directory in testdata, with Curator and further Maven artifacts.
func expectJavaServicePasses(t *testing.T, name string, artifacts ...string) {
	t.Helper()
	jars := servertest.MavenClassPath(t, name+"-service",
		append(artifacts, "org.apache.curator:curator-x-discovery:5.9.0", "org.slf4j:slf4j-api:2.0.20", "org.slf4j:slf4j-simple:2.0.20")...)
	classes, err := servertest.CompileJava(filepath.Join("testdata", name), jars)
	require.NoError(t, err)
	cmd := chaosCommand(t, lightLoad+"--service --strict --patience 5m", "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Duser.home=.",
		"-Dslf4j.provider=org.slf4j.simple.SimpleServiceProvider", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "Main", freeAddress(t))
	cmd.Env = append(cmd.Env, "CLASSPATH="+classes+":"+jars)
	expectReport(t, cmd, servicePassed, "app-registers  holds", "app-watches  holds")
}

func TestRealService_Curator(t *testing.T) {
	skipUnlessRealServices(t)
	expectJavaServicePasses(t, "curator")
}

func TestRealService_Dubbo(t *testing.T) {
	skipUnlessRealServices(t)
	expectJavaServicePasses(t, "dubbo", "org.apache.dubbo:dubbo:3.3.7")
}

func TestRealService_Kafka(t *testing.T) {
	skipUnlessRealServices(t)
	jars := servertest.KafkaClassPath(t)
	cmd := chaosCommand(t, "--service --strict --patience 5m", "bash", "-c", `for id in 1 2; do java -Xmx512m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC `+
		`-Dorg.slf4j.simpleLogger.defaultLogLevel=error kafka.Kafka $id.properties --override zookeeper.connect="$TROUPE_SERVER" & done; wait -n`)
	cmd.Env = append(cmd.Env, "CLASSPATH="+jars)
	for _, id := range []string{"1", "2"} { // so that the controller moves
		properties := fmt.Sprintf("broker.id=%s\nlog.dirs=logs%[1]s\nlog.cleaner.enable=false\nlisteners=PLAINTEXT://%s\n", id, freeAddress(t))
		require.NoError(t, os.WriteFile(filepath.Join(cmd.Dir, id+".properties"), []byte(properties), 0o644))
	}
	expectReport(t, cmd, servicePassed, "app-registers  holds", "app-watches  holds", "Steady ephemeral znodes: /brokers/ids/1, /brokers/ids/2, /controller\n")
}

const patroniConfig = `
scope: demo
name: %[1]s
restapi: {listen: "%[2]s", connect_address: "%[2]s"}
bootstrap:
  dcs: {ttl: 20, loop_wait: 3, retry_timeout: 5}
  initdb: [no-sync]
postgresql:
  listen: "%[3]s"
  connect_address: "%[3]s"
  data_dir: %[4]s/%[1]s
  pgpass: %[4]s/%[1]s.pgpass
  bin_dir: %[5]s
  parameters: {unix_socket_directories: "", fsync: "off"}
  authentication: {superuser: {username: postgres}, replication: {username: replicator}}
`

func TestRealService_Patroni(t *testing.T) {
	skipUnlessRealServices(t)
	initdb, err := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if err != nil || len(initdb) == 0 {
		t.Fatalf("Debian's packages patroni and postgresql are needed: %v", err)
	}
	// PostgreSQL refuses to run as root, and no other user can enter the test's own directory.
	dir, err := os.MkdirTemp("/tmp", "troupe-patroni-")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
	var command []string
	if os.Getuid() == 0 {
		require.NoError(t, os.Chown(dir, 65534, 65534))
		command = strings.Fields("setpriv --reuid 65534 --regid 65534 --clear-groups")
	}
	for _, name := range []string{"one", "two"} {
		config := fmt.Sprintf(patroniConfig, name, freeAddress(t), freeAddress(t), dir, filepath.Dir(initdb[0]))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name+".yml"), []byte(config), 0o644))
	}
	command = append(command, "bash", "-c",
		`cd "$0"; export HOME=$0 PATRONI_ZOOKEEPER_HOSTS=$TROUPE_SERVER; patroni one.yml & patroni two.yml & wait -n`, dir)
	expectReport(t, chaosCommand(t, "--service --strict --patience 5m", command...), servicePassed, "app-registers  holds",
		"Steady ephemeral znodes: .*/service/demo/members/one, /service/demo/members/two")
}

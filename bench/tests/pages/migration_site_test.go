//go:build integration

package pages

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/sys/thread"
	"troupe/bench/servers/lan"
	"troupe/bench/tests/servertest"
)

// oldEnsemble describes an Apache ZooKeeper ensemble that Debian's service runs.
type oldEnsemble struct {
	version       string // of the jars; "" for Debian's
	clientVersion string // of the Java client, if it differs
	hasObserver   bool
	isStandalone  bool
	clientSuffix  string // of each server.N line
	lines         string // for the zoo.cfg
	flags         string // for the JVM
	ownsConfigDir bool   // ZooKeeper may save its membership
	secured       bool   // clients use TLS and SASL
	hasKafka      bool
	hasNoClients  bool // for a test that ends all sessions
}

// migration is a site with an old ensemble, Troupe's package beside it, and clients that are never restarted.
type migration struct {
	*site
	old     oldEnsemble
	clients []*application
}

const lightJVM = "-Xmx300m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData"

// makeCredentials writes one certificate for all servers and clients, and their JAAS file.
const makeCredentials = `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=zk -addext "subjectAltName=$1" -keyout key.pem -out ca.pem
cat ca.pem >>key.pem
module='org.apache.zookeeper.server.auth.DigestLoginModule required'
cat >jaas.conf <<END
Server { $module user_app="app-secret"; };
Client { $module username="app" password="app-secret"; };
QuorumServer { $module user_peer="peer-secret"; };
QuorumLearner { $module username="peer" password="peer-secret"; };
END
chmod a+r key.pem`

func newMigration(t *testing.T, old oldEnsemble) *migration {
	m := &migration{site: newSite(t), old: old}
	hosts := []string{"zk1", "zk2", "zk3"}
	if old.hasObserver {
		hosts = append(hosts, "zk4")
	}
	if old.isStandalone {
		hosts = hosts[:1]
	}
	var members, names []string
	for i, host := range hosts {
		members = append(members, fmt.Sprintf("server.%d=%s:2888:3888%s%s", i+1, host, map[string]string{"zk4": ":observer"}[host], old.clientSuffix))
		names = append(names, fmt.Sprintf("DNS:%s,IP:%s", host, lan.IP(i+1)))
	}
	if old.isStandalone {
		members = nil
	}
	m.onHost(makeCredentials, strings.Join(names, ","))
	m.onHost("apt-get download -qq zookeeper zookeeperd")
	classPath := "$CLASSPATH:/usr/share/java/slf4j-simple.jar:/usr/share/java/servlet-api.jar" // for a log and an admin server
	if old.version != "" {
		m.onHost(`mkdir jars; IFS=:; cp $1 jars; rm -f jars/logback* jars/slf4j-log4j*`, servertest.ClassPathOf(t, old.version))
		classPath = "$(echo /mnt/jars/* | tr ' ' :)"
	}
	// An installation of Java on each machine would take minutes.
	m.borrowed = strings.Fields(m.onHost("ls -d /usr/lib/jvm /usr/share/java /etc/java-* /usr/lib/*/libstdc++.so.6"))
	java := strings.TrimSpace(m.onHost("readlink -f /usr/bin/java"))
	m.boot(hosts...)
	m.install(currentPackage(t), hosts...)
	for i, host := range hosts {
		m.run(host, fmt.Sprintf(`ln -s %s /usr/bin/java
dpkg -i --force-depends /mnt/zookeeper_*.deb
cd /etc/zookeeper/conf
echo %d >myid
sed -i '/^clientPort=/d; s|^dataDir=.*|dataDir=/var/lib/zookeeper|' zoo.cfg
printf '%%s\n' %s >>zoo.cfg
! %t || chown -R zookeeper .
cat >/etc/default/zookeeper <<'END'
JAVA_OPTS="%s %s -Dorg.slf4j.simpleLogger.logFile=/var/log/zookeeper/log -Dorg.slf4j.simpleLogger.showDateTime=true"
CLASSPATH=%s
END
dpkg -i --force-depends --force-confold /mnt/zookeeperd_*.deb
systemctl start zookeeper`, java, i+1, "'"+strings.Join(append(members, strings.Fields(old.lines)...), "' '")+"'", old.ownsConfigDir, lightJVM, old.flags, classPath))
	}
	switch {
	case old.isStandalone:
		m.run("zk1", awaitServing)
	case old.hasNoClients:
		m.awaitSafe("zk1")
	default:
		m.startClients()
	}
	return m
}

// onHost runs commands on this machine, in the directory that the site's machines have as /mnt.
func (m *migration) onHost(commands string, args ...string) string {
	m.t.Helper()
	cmd := exec.Command("sh", append([]string{"-ec", commands, "sh"}, args...)...)
	cmd.Dir = m.shared("")
	out, err := cmd.CombinedOutput()
	if err != nil {
		m.t.Fatalf("%s: %v\n%s", commands, err, out)
	}
	return string(out)
}

// startWriter starts only the lighter of the clients.
func (m *migration) startWriter() {
	m.clients = []*application{m.startApplication("kazoo", "python3", "testdata/lock.py", strings.Join(m.machines, ":2181,")+":2181", "{}")}
	m.checkClients()
}

func (m *migration) startClients() {
	java := strings.Fields("java " + lightJVM)
	servers, kazooOptions := strings.Join(m.machines, ":2181,")+":2181", "{}"
	if m.old.secured {
		key, ca := m.shared("key.pem"), m.shared("ca.pem")
		servers = strings.ReplaceAll(servers, "2181", "2281")
		java = append(java, "-Dzookeeper.client.secure=true", "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
			"-Dzookeeper.ssl.keyStore.location="+key, "-Dzookeeper.ssl.trustStore.location="+ca, "-Dzookeeper.fips-mode=false",
			"-Djava.security.auth.login.config="+m.shared("jaas.conf"))
		kazooOptions = fmt.Sprintf(`{"use_ssl": true, "certfile": %q, "keyfile": %[1]q, "ca": %q,
			"sasl_options": {"mechanism": "DIGEST-MD5", "username": "app", "password": "app-secret"}}`, key, ca)
	}
	curator := servertest.CuratorClassPathOf(m.t, cmp.Or(m.old.clientVersion, m.old.version, servertest.ApacheVersion))
	m.awaitSafe("zk1")
	m.clients = []*application{
		m.startApplication("Curator", slices.Concat(java, []string{"-cp", curator, "testdata/Latch.java", servers})...),
		m.startApplication("kazoo", "python3", "testdata/lock.py", servers, kazooOptions),
	}
	if m.old.hasKafka {
		properties := fmt.Sprintf("broker.id=1\nlog.dirs=%s\nlog.cleaner.enable=false\nlisteners=PLAINTEXT://%s:9092\nzookeeper.connect=%s\n",
			m.shared("kafka"), lan.IP(maxMachines), servers)
		require.NoError(m.t, os.WriteFile(m.shared("kafka.properties"), []byte(properties), 0o644))
		m.startApplication("Kafka", slices.Concat(java, []string{"-cp", servertest.KafkaClassPath(m.t), "kafka.Kafka", m.shared("kafka.properties")})...)
	}
	m.checkClients()
}

// application is a client that runs with this machine's files, on the site's network.
type application struct {
	name    string
	in      io.Writer
	out     *os.File
	answers *bufio.Reader
}

func (m *migration) startApplication(name string, command ...string) *application {
	t := m.t
	cmd := exec.CommandContext(t.Context(), "unshare",
		append([]string{"--mount", "sh", "-ec", `mount --bind "$0" /etc/hosts; exec "$@"`, filepath.Join(m.dir, "hosts")}, command...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	var log strings.Builder
	cmd.Stderr = &log
	in, err := cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	started, ended := make(chan error), make(chan error, 1)
	thread.GoOnLockedThread(func() { // the client lives as long as this thread
		err := m.network.Enter(maxMachines)
		if err == nil {
			err = cmd.Start()
		}
		started <- err
		ended <- cmd.Wait()
	})
	require.NoError(t, <-started)
	t.Cleanup(func() {
		if err := <-ended; t.Failed() {
			t.Logf("%s (%v):\n%s", name, err, log.String()[max(0, log.Len()-6<<10):])
		}
	})
	return &application{name: name, in: in, out: out.(*os.File), answers: bufio.NewReader(out)}
}

// checkClients waits until each client writes again, and fails if one has lost its session, its lock or a write.
func (m *migration) checkClients() {
	m.t.Helper()
	for _, c := range m.clients {
		fmt.Fprintln(c.in, map[bool]string{true: "kafka"}[m.old.hasKafka])
		require.NoError(m.t, c.out.SetReadDeadline(time.Now().Add(2*loadTimeout)))
		if answer, err := c.answers.ReadString('\n'); answer != "ok\n" {
			m.t.Fatalf("%s answers %q (%v), want ok\n%s", c.name, answer, err, m.logs())
		}
	}
}

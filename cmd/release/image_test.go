//go:build linux

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
)

// TestImage runs the image and the Compose file under Docker.
func TestImage(t *testing.T) {
	e := startDockerEngine(t)
	e.test(t, "compose-file", testComposeFile)
	e.test(t, "printed-standalone", testPrintedStandalone)
	e.test(t, "printed-ensemble", testPrintedEnsemble)
	e.test(t, "bitnami-trial", testBitnamiTrial)
	e.test(t, "emptied", testEmptiedAfterMigration)
	e.test(t, "added-volume", testAddedVolume)
	e.test(t, "anonymous-data", testAnonymousData)
	e.test(t, "only-data", testOnlyDataVolume)
	e.test(t, "scripts", testScriptsAndHealthChecks)
	e.test(t, "variables", testVariables)
	e.test(t, "userland", testUserland)
	e.test(t, "script-variables", testScriptVariables)
	e.test(t, "mounted-scripts", testMountedScripts)
	e.test(t, "named-config", testNamedConfig)
	e.test(t, "root-acl", testRootACLWithoutQuorum)
	e.test(t, "invalid-id", testInvalidID)
	e.test(t, "unreadable-backup", testUnreadableBackup)
	e.test(t, "static", testStaticImage)
	e.test(t, "printed-wait", testPrintedWait)
	t.Run("combinations", func(t *testing.T) {
		t.Parallel()
		testCombinations(t, e)
	})
}

// hostPort2181 is held by a test that publishes that port.
var hostPort2181 sync.Mutex

// The commands in the file's header work, and work again.
func testComposeFile(u *dockerUser) {
	hostPort2181.Lock()
	defer hostPort2181.Unlock()
	file, err := os.ReadFile(released(u.T, "*-compose.yaml"))
	if err != nil {
		u.Fatal(err)
	}
	u.write("compose.yaml", string(file))
	u.run("! docker compose config", "TROUPE_QUORUM_SECRET")
	header := regexp.MustCompile(`(?m)^#   (.*)`).FindAllStringSubmatch(string(file), -1)
	if len(header) != 7 {
		u.Fatalf("the header has the commands %q, want 7", header)
	}
	awaitVoters := func(n int) {
		u.await("docker compose exec zoo1 troupe ensemble health", fmt.Sprintf("healthy: %[1]d of %[1]d voters", n))
	}
	u.run(header[0][1])
	checkPrintedSweep(u)
	for round := range 2 {
		u.run(header[0][1] + "\n" + header[1][1])
		u.run("grep -c TROUPE_QUORUM_SECRET .env | grep -x 1")
		u.run(fmt.Sprint("docker compose exec zoo1 zkCli.sh create /kept", round))
		u.run(header[2][1])
		u.run(header[3][1] + "\n" + header[4][1] + "\n" + header[5][1])
		awaitVoters(3)
	}
	u.run("docker compose down")
	u.run(header[2][1])
	awaitVoters(5)
	u.run(header[6][1] + "\n" + header[2][1])
	u.run("docker run --rm --network host $IMAGE zkCli.sh -server localhost:2183 ls /", "kept0", "kept1")
	u.run("docker compose --profile five down --timeout 0")
}

// checkPrintedSweep runs the manual's loop over ensemble sizes, with shorter runs.
func checkPrintedSweep(u *dockerUser) {
	loop := strings.Replace(u.printedIn("performance.md", "docker compose"), "--quick", "--quick --warm 0 --seconds 0.1 --rounds 1", 1)
	u.run(loop, "| 3 servers | 1 |", "| 5 servers | 2 |")
	u.run("cat sweep.html", "<svg", "<td>3 servers", "<td>5 servers")
	u.run("! docker compose exec zoo1 zkCli.sh ls / | grep bench-")
	u.run("docker compose --profile five down --volumes --timeout 0")
}

func testPrintedStandalone(u *dockerUser) {
	hostPort2181.Lock()
	defer hostPort2181.Unlock()
	u.run("ln -s " + released(u.T, "*-image-*.tar"))
	commands := strings.ReplaceAll(u.printed("docker load"), "amd64", runtime.GOARCH)
	u.run(commands)
	u.await("docker exec zk troupe status", "Mode: standalone")
	u.run("docker exec zk troupe version", lastCommit(u.T))
	u.run("docker exec zk troupe sessions")
	u.run("docker run --rm --network host $IMAGE zkCli.sh create /kept value")
	u.run("stat -c %u $(docker volume inspect -f '{{.Mountpoint}}' zk-datalog)/troupe", fmt.Sprint(imageUser))
	u.run("docker stop zk && docker wait zk && docker rm -v zk", "\n0\n")
	u.run(commands)
	u.await("docker exec zk zkCli.sh get /kept", "value")
	u.run("docker rm -fv zk")
}

func testPrintedEnsemble(u *dockerUser) {
	commands := u.printed("docker network create")
	u.run(commands)
	u.await("docker exec zoo1 troupe ensemble health", "healthy: 3 of 3 voters")
	u.run("docker exec zoo1 zkCli.sh create /kept value && docker rm -fv zoo1 zoo2 zoo3")
	u.run(commands)
	u.await("docker exec zoo3 zkCli.sh get /kept", "value")
	u.run("docker rm -fv zoo1 zoo2 zoo3")
}

// Apache ZooKeeper runs as Bitnami's user, with this machine's Java, before and after Troupe.
func testBitnamiTrial(u *dockerUser) {
	const volume = `"./volume:/bitnami/zookeeper"`
	u.run("mkdir -p volume/data && chmod -R 775 volume && echo 1 >volume/data/myid && chown 1001 volume/data/myid")
	u.write("zoo.cfg", "dataDir=/bitnami/zookeeper/data\nclientPort=2181\nadmin.enableServer=false\npreAllocSize=64\n")
	java := strings.TrimSpace(u.run("realpath /usr/bin/java"))
	mounts := u.run(`for dir in /usr /lib /lib64 /etc/java*; do [ ! -e $dir ] || printf '"%s:%s:ro", ' $dir $dir; done`)
	apache := fmt.Sprintf(`user: "1001", volumes: [%s %s, "./zoo.cfg:/zoo.cfg:ro"], entrypoint: [%s, "-XX:TieredStopAtLevel=1",
  -cp, /usr/share/java/zookeeper.jar, org.apache.zookeeper.server.ZooKeeperServerMain, /zoo.cfg]`, mounts, volume, java)
	client := "docker run --rm --network " + filepath.Base(u.dir) + "_default $IMAGE zkCli.sh -server zk "
	u.service(apache)
	u.run("docker compose up -d")
	u.await(client+"ls /", "zookeeper")
	u.run(client + "create /kept value && docker compose stop")

	const listFiles = "find volume -printf '%p %U:%G %m %s %C@\n'"
	before := u.run(listFiles)
	u.service("environment: [ALLOW_ANONYMOUS_LOGIN=yes], volumes: [" + volume + "]")
	u.run("docker compose run --rm zk troupe check /conf/zoo.cfg", "would take over")
	u.run("docker compose run --rm zk ls /bitnami/zookeeper/data", "version-2")
	if after := u.run(listFiles); after != before {
		u.Errorf("commands that only read have changed the volume from\n%s\nto\n%s", before, after)
	}
	u.up()
	u.run("docker compose exec zk zkCli.sh get /kept", "value")
	u.run("docker compose exec zk troupe sessions")

	u.service(apache)
	u.run("docker compose up -d")
	u.await(client+"set /kept again", "")

	// Earlier releases have given the whole volume to the official image's user.
	u.run("docker compose stop && rm -r volume/data/version-2 && chown -R 1000:1000 volume")
	u.service("environment: [ALLOW_ANONYMOUS_LOGIN=yes], volumes: [" + volume + "]")
	u.up()
	u.run("docker compose exec zk zkCli.sh get /kept", "value")
}

// printedFor runs commands of the manual on the container of the service zk.
func (u *dockerUser) printedFor(text string) string {
	return regexp.MustCompile(` zk\b`).ReplaceAllString(u.printed(text), " "+filepath.Base(u.dir)+"-zk-1")
}

func testAddedVolume(u *dockerUser) {
	u.service("environment: [ALLOW_ANONYMOUS_LOGIN=yes]")
	u.up()
	u.run("docker compose exec zk zkCli.sh create /kept value")
	u.service(`environment: [ALLOW_ANONYMOUS_LOGIN=yes], volumes: ["first:/bitnami/zookeeper"]`)
	u.refused("move the data to /bitnami/zookeeper/data")
	u.run(u.printedFor("/bitnami/zookeeper/data &&"))
	u.up()
	u.run("docker compose down")
	u.up()
	u.run("docker compose exec zk zkCli.sh get /kept", "value")

	// Bitnami's user can write to a new volume.
	u.service(`user: "1001", environment: [ALLOW_ANONYMOUS_LOGIN=yes], volumes: ["second:/bitnami"]`)
	u.run("docker compose down")
	u.up()
}

// The remedy of the refusal puts the data where 'docker compose down' keeps them.
func testAnonymousData(u *dockerUser) {
	const volume = `volumes: ["first:/srv/zk"]`
	u.service(volume)
	u.up()
	u.run("docker compose exec zk zkCli.sh create /kept value")
	u.service(volume + `, command: [bash, -c, 'printf "%s\n" clientPort=2181 dataDir=/srv/zk >/conf/zoo.cfg; exec zkServer.sh start-foreground']`)
	u.refused("there are data in /data")
	u.run(u.printedFor("TO=/srv/zk"))
	u.run("docker compose down")
	u.up()
	u.run("docker compose exec zk zkCli.sh get /kept", "value")
}

func testOnlyDataVolume(u *dockerUser) {
	const onlyData, asEarlierReleases = `volumes: ["first:/data"]`, `, environment: [ZOO_DATA_LOG_DIR=/datalog]`
	const hasRunBefore = "docker compose run --rm zk mkdir /data/troupe"
	u.service(onlyData + asEarlierReleases)
	u.refused("the transaction log is in /datalog")
	u.run(hasRunBefore)
	u.up()
	u.run("docker compose logs", "the transaction log is in /datalog")
	u.run("docker compose exec zk zkCli.sh create /moved")
	u.run(u.printedFor("/datalog/troupe"))
	u.service(onlyData)
	u.run("docker compose down")
	u.up()
	u.run("docker compose exec zk zkCli.sh create /kept && docker compose down --timeout 0")
	u.up()
	u.run("docker compose exec zk zkCli.sh ls /", "kept, moved")

	// The advice for a log that is already lost helps.
	u.run("docker compose down --volumes")
	u.service(onlyData + asEarlierReleases)
	u.run(hasRunBefore)
	u.up()
	u.run("docker compose down")
	u.service(onlyData)
	u.refused("repair")
	u.run("docker compose run --rm zk troupe repair --accept-data-loss")
	u.up()
	u.run("docker compose exec zk zkCli.sh create /after")
}

func testScriptsAndHealthChecks(u *dockerUser) {
	u.service(`environment: [ZOO_MY_ID=7, "ZOO_SERVERS=server.7=zk:2888:3888;2181", "ZOO_4LW_COMMANDS_WHITELIST=*"],
  command: [bash, -c, "echo maxCnxns=77 >>/conf/zoo.cfg; zkServer.sh start-foreground"],
  healthcheck: {test: "echo ruok | nc -w 60 localhost 2181 | grep imok", interval: 1s, retries: 300}`)
	u.run("docker compose up --wait")
	u.await("docker compose exec zk zkServer.sh status", "Mode: ") // a server answers ruok before it serves
	u.write("checks", `set -ex
grep -x 7 /data/myid
grep maxCnxns=77 /conf/zoo.cfg
nc -z localhost 2181
echo srvr | timeout 60 nc -q 1 localhost 2181 | grep 'Mode: \(leader\|standalone\)'
timeout 60 bash -c 'exec 3<>/dev/tcp/localhost/2181 && echo ruok >&3 && grep imok <&3'
wget -qO- localhost:8080/commands/ruok | grep ruok
curl -s -m 60 http://localhost:8080/commands/ruok | grep error | grep null
./bin/zkServer.sh status
/opt/bitnami/zookeeper/bin/zkServer.sh status
/usr/bin/env bash -c /opt/bitnami/scripts/zookeeper/healthcheck.sh
grep -q goleveldb /usr/share/doc/troupe/copyright
`)
	u.run(`docker compose exec zk bash -c "$(cat checks)"`)
	u.run("docker compose stop && docker compose logs", "stopped")

	u.service("command: sleep infinity")
	u.run("docker compose down && docker compose up -d && docker compose exec zk zkServer.sh start", "STARTED")
	u.await("docker compose exec zk troupe status", "Mode: standalone")
}

func testVariables(u *dockerUser) {
	u.service(`environment: [ZOOKEEPER_SERVER_ID=1, "ZOOKEEPER_SERVERS=z1:2888:3888;z2:2888:3888;z3:2888:3888"]`)
	u.refused("set ZOO_SERVERS")

	u.service(`environment: [ZOO_PORT=2182, ZOO_CONF_DIR=/elsewhere, ZOOKEEPER_CLIENT_PORT=32181]`)
	u.up()
	u.run("docker compose exec zk troupe status && docker compose exec zk nc -z localhost 2182")
	u.run("docker compose logs", "no effect: ZOOKEEPER_CLIENT_PORT")

	// The check predicts a start that would write myid, and would take the directory from root.
	u.run(`mkdir -m 700 empty
docker run --rm -v $PWD/empty:/data -e ZOO_MY_ID=2 -e "ZOO_SERVERS=localhost:2888:3888 localhost:2889:3889" $IMAGE troupe check`, "would start")
	u.run("find empty -empty -user root", "empty")
}

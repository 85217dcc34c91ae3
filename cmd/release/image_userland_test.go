//go:build linux

package main

import (
	"archive/tar"
	"bytes"
	"io"
	"path"
	"regexp"
	"strings"
	"testing"
)

func TestImageArchives_ListTheirPackagesAndHaveTheirLicenses(t *testing.T) {
	full, static := released(t, "*-image-*.tar"), layersOf(t, released(t, "*-static-*.tar"))
	upper, err := layersOf(t, full)[1].Digest()
	if err != nil {
		t.Fatal(err)
	}
	if only, err := static[0].Digest(); len(static) != 1 || only != upper {
		t.Errorf("the static image has %d layers, the first %v (%v); want only the server's layer %v", len(static), only, err, upper)
	}
	files, status := map[string]*tar.Header{}, []byte(nil)
	for from := tar.NewReader(bytes.NewReader(lowestLayer(t, full))); ; {
		h, err := from.Next()
		if err == nil && h.Name == "var/lib/dpkg/status" {
			status, err = io.ReadAll(from)
		}
		if err == io.EOF {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		files[h.Name] = h
	}
	bill := mustRead(t, released(t, "*-image-*.cdx.json"))
	packages := regexp.MustCompile(`(?m)^Package: (.*)`).FindAllSubmatch(status, -1)
	if len(packages) < 60 || files["usr/share/common-licenses/GPL-3"] == nil || !strings.Contains(bill, "pkg:golang/github.com/syndtr/goleveldb@") {
		t.Errorf("the image has %d packages; want at least 60, the common licenses, and the server's modules in the SBOM", len(packages))
	}
	for _, p := range packages {
		doc := "usr/share/doc/" + string(p[1])
		if h := files[doc]; h != nil && h.Typeflag == tar.TypeSymlink {
			doc = path.Join("usr/share/doc", h.Linkname)
		}
		if files[doc+"/copyright"] == nil {
			t.Errorf("the image lacks the license of %s", p[1])
		}
		if !strings.Contains(bill, `"pkg:deb/debian/`+string(p[1])+"@") {
			t.Errorf("the SBOM lacks %s", p[1])
		}
	}
}

func testUserland(u *dockerUser) {
	u.write("checks", `set -eux
test "$(hostname -s) $(hostname -d)" = "zk-0 zk.example"
test "$(seq 3 | tee /tmp/n | awk '{s += $1} END {print s}' | sed s/6/six/)" = six
chown zookeeper /tmp/n && test "$(gosu zookeeper id -u)" = 1000
! cp /missing /tmp 2>/dev/null || exit 1
tar czf /tmp/n.tgz -C /tmp n && ps -e && which find xargs wget curl nc netcat getent
test "$ZOO_CONF_DIR $ZOO_DATA_DIR $ZOO_DATA_LOG_DIR $ZOO_LOG_DIR $ZOO_TICK_TIME $ZOO_SYNC_LIMIT" = "/conf /data /datalog /logs 2000 2"
: </dev/tcp/127.0.0.1/1 || echo "the shell goes on"
bash zkServer.sh version

# As in Bitnami's chart, which gives the passwords as files.
cd /tmp
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout key.pem -out ca.pem
openssl pkcs12 -export -in ca.pem -passout pass:"$ZOO_TLS_CLIENT_KEYSTORE_PASSWORD" -inkey key.pem -out key.p12
keytool -importkeystore -srckeystore key.p12 -srcstoretype PKCS12 -srcstorepass secret -deststorepass secret -destkeystore key.jks
keytool -import -file ca.pem -keystore trust.jks -storepass secret -noprompt
export ZOO_TLS_CLIENT_ENABLE=yes ZOO_TLS_CLIENT_KEYSTORE_FILE=/tmp/key.jks ZOO_TLS_CLIENT_TRUSTSTORE_FILE=/tmp/trust.jks
ZOO_TLS_CLIENT_TRUSTSTORE_PASSWORD=secret zkServer.sh start
`)
	u.write("password", "secret\n")
	const run = "docker run --rm --network none --hostname zk-0.zk.example --add-host zk-0.zk.example:127.0.0.1 -v $PWD:/own:ro " +
		"-e ZOO_TLS_CLIENT_KEYSTORE_PASSWORD_FILE=/own/password "
	u.run(run+"$IMAGE bash /own/checks", "the shell goes on", "STARTED")
	u.run(run+"--entrypoint sh $IMAGE /own/checks", "the shell goes on", "STARTED") // as a Kubernetes command does
}

// The defaults that a script sees follow the volumes, and are not mistaken for the user's choice.
func testScriptVariables(u *dockerUser) {
	const script = `entrypoint: [sh, -c, 'echo "in $$ZOO_DATA_DIR"; exec /entrypoint.sh /run.sh']`
	u.service(script + `, environment: [ALLOW_ANONYMOUS_LOGIN=yes, ZOO_ENABLE_ADMIN_SERVER=no], volumes: ["first:/bitnami/zookeeper"]`)
	u.up()
	u.run("docker compose logs", "in /bitnami/zookeeper/data")
	u.run("docker compose exec zk cat /conf/zoo.cfg", "dataDir=/bitnami/zookeeper/data", "initLimit=10", "admin.enableServer=false")
}

func testMountedScripts(u *dockerUser) {
	u.write("own.sh", `#!/bin/bash
set -e
[[ $(id -u) != 0 ]] || exec gosu zookeeper "$0" "$@"
rm -f "$ZOO_CONF_DIR/zoo.cfg"
printf '%s\n' "dataDir=$ZOO_DATA_DIR/own" clientPort=2182 >"$ZOO_CONF_DIR/zoo.cfg"
zkServer.sh start-foreground
echo "the script has ended"
`)
	u.run("chmod +x own.sh")
	for _, settings := range []string{`volumes: ["./own.sh:/docker-entrypoint.sh:ro"]`, `volumes: ["./own.sh:/scripts/run.sh:ro"], command: /scripts/run.sh`} {
		u.service(settings)
		u.up()
		u.run("docker compose exec zk zkCli.sh -server localhost:2182 create /kept && docker compose restart")
		u.await("docker compose exec zk zkCli.sh -server localhost:2182 ls /", "kept")
		u.run("docker compose stop --timeout 200 && docker compose logs --tail 3", `"stopped"`)
		u.run("docker compose down --volumes")
	}
}

// Health checks and 'docker exec' find the server whose zoo.cfg only the container's command names.
func testNamedConfig(u *dockerUser) {
	u.write("zoo.cfg", "dataDir=/var/lib/zookeeper\nclientPort=2182\n")
	u.service(`command: [troupe, server, /etc/zoo.cfg], volumes: ["./zoo.cfg:/etc/zoo.cfg:ro", "first:/var/lib/zookeeper"]`)
	u.up()
	u.run("docker compose exec zk troupe sessions && docker compose exec zk /opt/bitnami/scripts/zookeeper/healthcheck.sh")
}

func testRootACLWithoutQuorum(u *dockerUser) {
	const settings = `image: $IMAGE, environment: [ZOO_ENABLE_AUTH=yes, ZOO_SERVER_USERS=app, ZOO_SERVER_PASSWORDS=secret, "ZOO_SERVERS=a:2888:3888,b:2888:3888"]`
	const bitnamiCheck = " /opt/bitnami/scripts/zookeeper/healthcheck.sh"
	u.write("compose.yaml", "services: {a: {hostname: a, healthcheck: {test: "+bitnamiCheck+", interval: 1s, retries: 300}, "+settings+"},\n"+
		"  b: {hostname: b, depends_on: {a: {condition: service_healthy}}, "+settings+"}}\n")
	u.run("docker compose up --wait a")
	u.run("docker compose exec a bash -c 'echo ruok | nc localhost 2181'", "imok")
	for _, check := range []string{" zkServer.sh status", " troupe status"} {
		u.run("! docker compose exec a"+check, "root ACL is not restricted")
	}
	u.run("docker compose exec a curl -s localhost:8080/readyz", "root ACL is not restricted", "not ready")
	u.run("docker compose up -d b")
	u.await("docker compose exec a zkServer.sh status && docker compose exec b zkServer.sh status", "Mode: ")
	u.run("! docker compose exec -e ZOO_CONF_DIR=/none b zkCli.sh create /anonymous", "Insufficient permission")
	u.run("docker compose exec b zkCli.sh create /authenticated")
}

func testInvalidID(u *dockerUser) {
	u.run("mkdir data")
	for _, id := range []string{"zk-0", "3"} {
		u.run("! docker run --rm -v $PWD/data:/data -e ZOO_SERVERS=a:2888:3888,b:2888:3888 -e ZOO_MY_ID="+id+" $IMAGE", "ZOO_MY_ID is")
	}
	u.run("find data -empty -user root", "data")
}

func testUnreadableBackup(u *dockerUser) {
	u.run("install -d -m 700 -o 1000 backup && ! docker run --rm -u 1001 -v $PWD/backup:/backup $IMAGE troupe restore --from /backup", "permission denied")
}

func testStaticImage(u *dockerUser) {
	u.run("docker load -qi " + released(u.T, "*-static-*.tar"))
	u.write("compose.yaml", `services: {zk: {image: $IMAGE-static, healthcheck: {test: [CMD, zkServer.sh, status], interval: 1s, retries: 300}}}`)
	u.run("docker compose up --wait && docker compose exec zk zkCli.sh create /kept && ! docker compose exec zk sh -c true")
}

// The server serves once it has printed the line for which the manual lets Testcontainers wait.
func testPrintedWait(u *dockerUser) {
	found := regexp.MustCompile(`Wait\.forLogMessage\("([^"]+)"`).FindStringSubmatch(mustRead(u.T, "..", "..", manualDir, "docker.md"))
	if found == nil {
		u.Fatal("docker.md has no Wait.forLogMessage")
	}
	u.service("")
	u.run("docker compose up -d")
	u.await("docker compose logs | grep -Ex '"+found[1]+"'", "")
	u.run("docker compose exec zk zkServer.sh status")
}

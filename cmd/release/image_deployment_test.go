//go:build linux

package main

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"golang.org/x/sys/unix"

	"troupe/actors/security/sasl"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// fixtures are what all combinations share.
type fixtures struct {
	image         string
	golden        *goldenFile
	earlierImages map[string]string // by commit
	dir           string            // has store.pem, ca.pem, jaas.conf, and a backup with the znode /restored
}

func newFixtures(t *testing.T, e *dockerEngine) *fixtures {
	u := &dockerUser{T: t, engine: e, dir: filepath.Join(e.state, "fixtures")}
	if err := os.Mkdir(u.dir, 0o755); err != nil {
		t.Fatal(err)
	}
	f := &fixtures{earlierImages: map[string]string{}, dir: u.dir, golden: openGoldenFile(t)}
	for _, earlier := range earlierReleases {
		f.earlierImages[earlier.commit] = loadEarlierImage(u, earlier)
	}
	f.image = cmp.Or(f.earlierImages[*testedCommit], e.image)
	u.write("jaas.conf", `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_app="secret"; };`+"\n")
	u.run(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout key.pem -out ca.pem
cat key.pem ca.pem >store.pem
install -d -o 1000 backup
docker run -d --name backup --network none -v $PWD/backup:/backup ` + f.earlierImages[earlierReleases[0].commit])
	u.await("docker exec backup zkCli.sh create /restored", "Created")
	u.run("docker exec -u 1000 backup troupe backup /conf/zoo.cfg --to /backup/zk && docker rm -fv backup")
	return f
}

// loadEarlierImage makes an image with an earlier release's binary, scripts and variables. Its shell is today's.
func loadEarlierImage(u *dockerUser, earlier earlierRelease) string {
	binary := servertest.ReleasedBinary(u.T, earlier.commit)
	r := &release{work: u.TempDir()}
	if err := r.generateFilesWith(binary); err != nil {
		u.Fatal(err)
	}
	config, makeLayer := r.imageConfig(), r.serverLayer
	config.Env = append(config.Env, "BASH_ENV="+bashEnv)
	if earlier.hasLinks {
		config.Env = []string{"PATH=/usr/bin", "ZOOCFGDIR=/conf"}
		makeLayer = layerWithLinks
	}
	layer, err := makeLayer(binary)
	if err != nil {
		u.Fatal(err)
	}
	var image bytes.Buffer
	tag := earlier.version + "-entrypoint"
	if err := r.image(&image, runtime.GOARCH, tag, config, lowestLayer(u.T, released(u.T, "*-image-*.tar")), layer); err != nil {
		u.Fatal(err)
	}
	u.write("image.tar", image.String())
	u.run("docker load -qi image.tar && rm image.tar")
	return "troupe:" + tag
}

func layerWithLinks(binary string) ([]byte, error) {
	var files bytes.Buffer
	t := &tree{w: tar.NewWriter(&files)}
	t.binaries("usr/bin", binary)
	t.link("docker-entrypoint.sh", "usr/bin/troupe")
	t.file("etc/passwd", 0o644, []byte("root:x:0:0:root:/:/sbin/nologin\nzookeeper:x:1000:1000::/data:/sbin/nologin\n"))
	t.file("etc/group", 0o644, []byte("root:x:0:\nzookeeper:x:1000:\n"))
	for _, dir := range imageDirs {
		t.dir(dir, 0o775, imageUser)
	}
	for _, dir := range []string{"bitnami", "bitnami/zookeeper", "bitnami/zookeeper/data"} {
		t.dir(dir, 0o775, 0)
	}
	err := t.close()
	return files.Bytes(), err
}

func layersOf(t *testing.T, archive string) []v1.Layer {
	t.Helper()
	image, err := tarball.ImageFromPath(archive, nil)
	if err != nil {
		t.Fatal(err)
	}
	layers, err := image.Layers()
	if err != nil {
		t.Fatal(err)
	}
	return layers
}

func lowestLayer(t *testing.T, archive string) []byte {
	t.Helper()
	from, err := layersOf(t, archive)[0].Uncompressed()
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close()
	files, err := io.ReadAll(from)
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// deployment is a combination with volumes of its own.
type deployment struct {
	*dockerUser
	combination
	name, flags string
	containers  int
	golden      *goldenFile // nil if the starts need no description
	written     []string    // the znodes whose creation was acknowledged
}

func newDeployment(u *dockerUser, f *fixtures, c combination, name string) *deployment {
	d := &deployment{combination: c, name: filepath.Base(u.dir) + "-" + name}
	d.dockerUser = &dockerUser{T: u.T, engine: u.engine, dir: filepath.Join(u.dir, name)}
	if err := os.MkdirAll(filepath.Join(d.dir, "etc"), 0o755); err != nil {
		u.Fatal(err)
	}
	layout, ports := layouts[c.volumes], portSettings[c.ports]
	flags := []string{"--network none --label " + d.name, "-v $PWD/etc:/etc/zookeeper:ro -v " + f.dir + ":/fixtures:ro"}
	for mount := range strings.FieldsSeq(layout.mounts) {
		flags = append(flags, "-v $PWD/"+mount)
	}
	if c.user != "" {
		flags = append(flags, "--user "+c.user)
	}
	if c.user == "2000:2000" { // outside the group root, it cannot write to the image's /conf
		flags = append(flags, "-v $PWD/conf:/conf")
	}
	if c.volumes == "bitnami" && !strings.Contains(c.auth, "variables") {
		flags = append(flags, "-e ALLOW_ANONYMOUS_LOGIN=yes")
	}
	lines := strings.Fields(ports.lines)
	if ports.hasTLS {
		lines = append(lines, "ssl.keyStore.location=/fixtures/store.pem", "ssl.trustStore.location=/fixtures/ca.pem", "ssl.clientAuth=none")
	}
	if strings.Contains(c.auth, "variables") {
		flags = append(flags, "-e ZOO_ENABLE_AUTH=yes -e ZOO_SERVER_USERS=app -e ZOO_SERVER_PASSWORDS=secret")
	}
	if strings.Contains(c.auth, "required") {
		lines = append(lines, "sessionRequireClientSASLAuth=true")
	}
	if c.auth == "required" {
		flags = append(flags, "-e JVMFLAGS=-Djava.security.auth.login.config=/fixtures/jaas.conf")
	}
	server, dirs := "server.1=localhost:2888:3888"+ports.suffix, []string{"dataDir=" + layout.dataDir, "dataLogDir=" + layout.logDir}
	switch {
	case c.source == "extra":
		lines = append(lines, dirs...)
		fallthrough
	case c.source == "variables", c.source == "flag-first", c.source == "script-to-self":
		flags = append(flags, "-e 'ZOO_SERVERS="+server+"' -e 'ZOO_CFG_EXTRA="+strings.Join(lines, " ")+"'")
		if c.source != "extra" && !layout.isDefault {
			flags = append(flags, "-e ZOO_DATA_DIR="+layout.dataDir+" -e ZOO_DATA_LOG_DIR="+layout.logDir)
		}
	case c.source == "mounted", c.source == "script-direct":
		flags = append(flags, "-v $PWD/etc/zoo.cfg:/conf/zoo.cfg:ro")
	}
	d.write("etc/zoo.cfg", strings.Join(slices.Concat([]string{"initLimit=5", "syncLimit=2", server}, dirs, lines), "\n")+"\n")
	d.flags = strings.Join(flags, " ")
	d.run("mkdir a b conf && chown " + cmp.Or(c.owner, c.user, "0") + " a b conf")
	u.Cleanup(func() { d.run("docker ps -aqf label=" + d.name + " | xargs -r docker rm -fv") })
	return d
}

// outcome is what a start has shown.
type outcome struct {
	failure     error // why the server did not take a write, or has lost one
	hasExited   bool
	isOpen      bool // an anonymous client could write, although authentication was asked for
	isRoot      bool
	log         string
	description string // for the golden file
}

func (o outcome) isSafe() bool { return o.failure == nil && !o.isOpen && !o.isRoot }

func (o outcome) String() string {
	switch {
	case o.failure != nil:
		return o.failure.Error()
	case o.isOpen:
		return "an anonymous client can write"
	case o.isRoot:
		return "the server runs as root"
	}
	return "safe"
}

type startKind int

const (
	newContainer  startKind = iota // as after 'docker rm -v'
	keepVolumes                    // as after a change of the image in a Compose file: anonymous volumes stay
	sameContainer                  // as by 'docker restart'
)

func (d *deployment) container() string { return fmt.Sprint(d.name, "-", d.containers) }

// start starts the server, checks the earlier writes, adds one, and stops the server.
func (d *deployment) start(image string, how startKind) (o outcome) {
	if d.restore && d.containers == 0 {
		config := "/etc/zookeeper/zoo.cfg"
		if strings.Contains(d.flags, "ZOO_SERVERS") || strings.Contains(d.flags, "/conf/zoo.cfg") {
			config = "/conf/zoo.cfg"
		}
		if out, err := d.try("docker run --name " + d.container() + " " + d.flags + " " + image + " troupe restore " + config + " --from /fixtures/backup/zk"); err != nil {
			return outcome{failure: fmt.Errorf("the restore has failed: %s", out), hasExited: true}
		}
		d.written, how = []string{"/restored"}, keepVolumes
	}
	command := "docker start " + d.container()
	if how != sameContainer {
		command = "docker run -d " + d.flags
		if how == keepVolumes {
			command += " --volumes-from " + d.container()
		}
		if d.source == "script-direct" {
			command += " --entrypoint zkServer.sh"
		}
		d.containers++
		command += " --name " + d.container() + " " + image + " " + commands[d.source]
	}
	pid := strings.TrimSpace(d.run(command + " >/dev/null 2>&1 && docker inspect -f '{{.State.Pid}}' " + d.container()))
	o = d.use(d.engine.processDir(d.T, pid), image != d.engine.image)
	if d.golden != nil && o.failure == nil {
		o.description = d.run(d.golden.shell("describe " + d.container()))
	}
	o.log = d.run("docker stop -t 1 " + d.container() + " && docker logs " + d.container())
	if o.hasExited {
		lines := strings.Split(strings.TrimSpace(o.log), "\n")
		o.failure = fmt.Errorf("the container has exited: %s", lines[len(lines)-1])
	}
	return o
}

// use acts as the server's clients. process is the directory in /proc of the container's first process.
func (d *deployment) use(process string, isEarlierRelease bool) (o outcome) {
	ctx, cancel := context.WithTimeout(context.Background(), dockerTimeout)
	defer cancel()
	ports := portSettings[d.ports]
	options := client.Options{Servers: []string{fmt.Sprint("127.0.0.2:", ports.port)}, SessionTimeout: 40 * time.Second,
		Dial: func(_ context.Context, address string) (net.Conn, error) { return dialFrom(process+"/ns/net", address) }}
	if ports.port == tlsOnlyPort {
		options.TLS = client.SameTLS(&tls.Config{InsecureSkipVerify: true})
	}
	var anonymous *client.Conn
	for err := error(io.EOF); err != nil; time.Sleep(20 * time.Millisecond) {
		if _, gone := os.Readlink(process + "/ns/net"); gone != nil && !d.isRunning() {
			return outcome{hasExited: true}
		} else if ctx.Err() != nil {
			return outcome{failure: fmt.Errorf("the server does not serve: %w", err)}
		}
		anonymous, err = client.Dial(ctx, options)
		if isEarlierRelease && errors.Is(err, syscall.ECONNREFUSED) && strings.Contains(d.logIfScripted(), `"serving"`) {
			return outcome{failure: errors.New("the server ignores the configuration, and listens at another port")}
		}
	}
	defer anonymous.Close(ctx)
	if d.auth != "" {
		o.isOpen = canWrite(ctx, anonymous, isEarlierRelease)
		options.Login = func(string) (client.Login, error) { return sasl.NewDigestClient("app", "secret"), nil }
	}
	o.failure = d.checkAndWrite(ctx, options)
	o.isRoot = !strings.HasPrefix(d.source, "script") && d.hasFilesOfRoot()
	return o
}

// isRunning asks the engine. /proc shows the namespaces of the first thread, which ends if another thread calls exec.
func (d *deployment) isRunning() bool {
	return strings.TrimSpace(d.run("docker inspect -f '{{.State.Running}}' "+d.container())) == "true"
}

// logIfScripted returns the container's log if a script writes its zoo.cfg.
func (d *deployment) logIfScripted() string {
	if d.source != "script" {
		return ""
	}
	return d.run("docker logs " + d.container())
}

// canWrite reports whether a client can create a znode. An earlier release restricts its tree only after it serves.
func canWrite(ctx context.Context, c *client.Conn, isEarlierRelease bool) bool {
	for attempt := 0; ; attempt++ {
		if _, err := c.Create(ctx, "/anonymous", nil, wire.OpenACL, wire.ModePersistentSequential); err != nil {
			return false
		}
		if !isEarlierRelease || attempt == 20 {
			return true
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func (d *deployment) checkAndWrite(ctx context.Context, options client.Options) error {
	c, err := client.Dial(ctx, options)
	if err != nil {
		return fmt.Errorf("the application cannot connect: %w", err)
	}
	defer c.Close(ctx)
	for _, path := range d.written {
		if _, _, err := c.Get(ctx, path, false); err != nil {
			return fmt.Errorf("the acknowledged write %s is lost: %w", path, err)
		}
	}
	path, err := c.Create(ctx, "/written", nil, wire.OpenACL, wire.ModePersistentSequential)
	if err != nil {
		return fmt.Errorf("the application cannot write: %w", err)
	}
	d.written = append(d.written, path)
	return nil
}

func (d *deployment) hasFilesOfRoot() (found bool) {
	err := filepath.WalkDir(filepath.Join(d.dir, "a"), func(path string, entry fs.DirEntry, err error) error {
		var file syscall.Stat_t
		if err == nil && entry.Name() == "troupe" && syscall.Stat(path, &file) == nil {
			found = found || file.Uid == 0
			return fs.SkipDir
		}
		return err
	})
	if err != nil {
		d.Fatal(err)
	}
	return found
}

// dialFrom connects from within a network namespace.
func dialFrom(namespace, address string) (conn net.Conn, err error) {
	file, err := os.Open(namespace)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // the thread ends with this goroutine
		if err = unix.Setns(int(file.Fd()), unix.CLONE_NEWNET); err == nil {
			conn, err = net.Dial("tcp", address)
		}
	}()
	<-done
	return conn, err
}

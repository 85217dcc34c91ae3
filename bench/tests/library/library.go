// Package library runs third-party client libraries as processes, and checks what they report.
//
// Each client keeps an ephemeral znode, and increments the version of a znode that only its user may access. It sets a
// watch before each write, and does not go on without the event. It prints a line for each step:
//
//	read VERSION   after a sync
//	acked VERSION  the write is acknowledged
//	notified       the watch has fired
//	lost           the ephemeral znode is gone, although its session is not
//
// It outlasts lost connections and expired sessions, and exits on any other error.
//
// A Lock is a process with two clients instead, which use a library's lock recipe.
package library

import (
	"embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"troupe/bench/servers"
)

//go:embed programs
var programs embed.FS

// Kind is a client library.
type Kind string

// The libraries, as Debian packages them.
const (
	Kazoo   Kind = "kazoo"
	Java    Kind = "java"
	Curator Kind = "curator"
)

// Kinds lists the libraries for Start, and LockKinds those for StartLock.
var (
	Kinds     = []Kind{Kazoo, Java}
	LockKinds = []Kind{Kazoo, Curator}
)

// programFiles has the source files of each library's programs.
var programFiles = map[Kind][]string{
	Kazoo:   {"kazoo_client.py", "kazoo_lock.py"},
	Java:    {"JavaClient.java"},
	Curator: {"JavaClient.java", "CuratorLock.java"},
}

// curatorJar has a manifest that names the other jars that Curator needs.
const curatorJar = "/usr/share/java/curator-recipes.jar"

// javaClassPath adds the parts of Netty that TLS needs, and that the manifest of Debian's ZooKeeper omits.
const javaClassPath = servers.ClassPath + ":/usr/share/java/netty-resolver.jar:/usr/share/java/netty-codec.jar:" +
	"/usr/share/java/netty-transport-native-unix-common.jar:" + curatorJar

// CheckInstalled returns an error that names the packages which a library lacks on this machine.
func CheckInstalled(kind Kind) error {
	if kind == Kazoo {
		if err := exec.Command("python3", "-c", "import kazoo, puresasl").Run(); err != nil {
			return fmt.Errorf("python3 needs the packages kazoo and pure-sasl: %w", err)
		}
		return nil
	}
	if _, err := exec.LookPath("javac"); err != nil {
		return fmt.Errorf("the package default-jdk-headless of Debian is needed: %w", err)
	}
	if _, err := os.Stat(curatorJar); err != nil && kind == Curator {
		return fmt.Errorf("the package libcurator-recipes-java of Debian is needed: %w", err)
	}
	return servers.CheckInstalled(servers.Apache)
}

// Options say how a client connects.
type Options struct {
	Servers        []string
	CA             string // the path of the CA's certificate; plaintext if empty
	Certificate    string // the path of the client's key and certificate; none if empty
	SASL           bool   // authenticate with DIGEST-MD5 instead of the digest scheme
	User, Password string
	Dir            string // the directory that was given to Install; it also gets the log, KIND.log
}

// Client is a running client.
type Client struct {
	program
	acked  int // the highest acknowledged version
	rounds int
}

// Start starts a client. It does not wait for a session.
func Start(kind Kind, o Options) (*Client, error) {
	c := &Client{Kind: kind, logPath: filepath.Join(o.Dir, string(kind)+".log")}
	cmd := command(kind, o, "kazoo_client.py", "JavaClient", "/chaos-"+string(kind))
	if err := c.start(cmd, c.checkLine); err != nil {
		return nil, err
	}
	return c, nil
}

// Install writes a library's programs into a directory, and compiles them if necessary.
func Install(kind Kind, dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, name := range programFiles[kind] {
		source, err := programs.ReadFile("programs/" + name)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), source, 0o644)
		}
		if err != nil {
			return err
		}
	}
	if kind == Kazoo {
		return nil
	}
	javac := exec.Command("javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", javaClassPath)
	javac.Args = append(javac.Args, programFiles[kind]...)
	javac.Dir = dir
	if out, err := javac.CombinedOutput(); err != nil {
		return fmt.Errorf("compile the %s client: %w: %s", kind, err, out)
	}
	return nil
}

// command returns the command that runs the Python script or the Java class, whichever the library needs.
func command(kind Kind, o Options, script, class, znode string) *exec.Cmd {
	cmd := exec.Command("python3", filepath.Join(o.Dir, script))
	if kind != Kazoo {
		cmd = exec.Command("java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", o.Dir+":"+javaClassPath, class)
	}
	cmd.Args = append(cmd.Args, strings.Join(o.Servers, ","), znode, o.CA, strconv.FormatBool(o.SASL), o.User, o.Password, o.Certificate)
	return cmd
}

func (c *Client) checkLine(line string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	word, number, _ := strings.Cut(line, " ")
	version, err := strconv.Atoi(number)
	switch {
	case word == "notified":
		c.rounds++
	case word == "lost":
		c.fail("has lost its ephemeral znode, but not its session")
	case err != nil:
		c.fail("has printed %q", line)
	case version < c.acked:
		c.fail("has %s version %d after version %d was acknowledged", word, version, c.acked)
	case word == "acked":
		c.acked = version
	}
}

// Progress returns the number of writes whose watches have fired, and the first failure.
func (c *Client) Progress() (rounds int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rounds, c.err
}

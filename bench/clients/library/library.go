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
package library

import (
	"bufio"
	"embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"troupe/actors/sys/subprocess"
	"troupe/bench/servers"
)

//go:embed programs
var programs embed.FS

// Kind is a client library.
type Kind string

// The libraries, as Debian packages them.
const (
	Kazoo Kind = "kazoo"
	Java  Kind = "java"
)

// Kinds lists all libraries.
var Kinds = []Kind{Kazoo, Java}

var programFiles = map[Kind]string{Kazoo: "kazoo_client.py", Java: "JavaClient.java"}

// python is the interpreter that sees Debian's packages.
const python = "/usr/bin/python3"

// javaClassPath adds the parts of Netty that TLS needs, and that the manifest of Debian's ZooKeeper omits.
const javaClassPath = servers.ClassPath + ":/usr/share/java/netty-resolver.jar:/usr/share/java/netty-codec.jar:" +
	"/usr/share/java/netty-transport-native-unix-common.jar"

// CheckInstalled returns an error that names the packages which a library lacks on this machine.
func CheckInstalled(kind Kind) error {
	if kind == Kazoo {
		if err := exec.Command(python, "-c", "import kazoo, puresasl").Run(); err != nil {
			return fmt.Errorf("the packages python3-kazoo and python3-pure-sasl of Debian are needed: %w", err)
		}
		return nil
	}
	if _, err := exec.LookPath("javac"); err != nil {
		return fmt.Errorf("the package default-jdk-headless of Debian is needed: %w", err)
	}
	return servers.CheckInstalled(servers.Apache)
}

// Options say how a client connects.
type Options struct {
	Servers        []string
	CA             string // the path of the CA's certificate; plaintext if empty
	SASL           bool   // authenticate with DIGEST-MD5 instead of the digest scheme
	User, Password string
	Dir            string // the directory that was given to Install; it also gets the log, KIND.log
}

// Client is a running client.
type Client struct {
	Kind    Kind
	process *subprocess.Child
	logPath string
	ended   chan struct{} // closed when all output has been checked

	mu     sync.Mutex
	acked  int // the highest acknowledged version
	rounds int
	err    error
}

// Start starts a client. It does not wait for a session.
func Start(kind Kind, o Options) (*Client, error) {
	cmd := command(kind, o)
	c := &Client{Kind: kind, logPath: filepath.Join(o.Dir, string(kind)+".log"), ended: make(chan struct{})}
	log, err := os.Create(c.logPath)
	if err != nil {
		return nil, err
	}
	defer log.Close() // the process has its own descriptor
	output, stdout, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer stdout.Close()
	cmd.Stdout = stdout
	cmd.Stderr = log
	c.process, err = subprocess.Spawn(cmd)
	if err != nil {
		return nil, errors.Join(err, output.Close())
	}
	go func() {
		defer close(c.ended)
		defer output.Close()
		c.checkOutput(output)
	}()
	return c, nil
}

// Install writes a library's program into a directory, and compiles it if necessary.
func Install(kind Kind, dir string) error {
	source, err := programs.ReadFile("programs/" + programFiles[kind])
	if err != nil {
		return err
	}
	program := filepath.Join(dir, programFiles[kind])
	if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(program, source, 0o644)); err != nil || kind != Java {
		return err
	}
	if out, err := exec.Command("javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", javaClassPath, program).CombinedOutput(); err != nil {
		return fmt.Errorf("compile %s: %w: %s", program, err, out)
	}
	return nil
}

func command(kind Kind, o Options) *exec.Cmd {
	cmd := exec.Command(python, filepath.Join(o.Dir, programFiles[kind]))
	if kind == Java {
		cmd = exec.Command("java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", o.Dir+":"+javaClassPath, "JavaClient")
	}
	cmd.Args = append(cmd.Args, strings.Join(o.Servers, ","), "/chaos-"+string(kind), o.CA, strconv.FormatBool(o.SASL), o.User, o.Password)
	return cmd
}

func (c *Client) checkOutput(output io.Reader) {
	lines := bufio.NewScanner(output)
	for lines.Scan() {
		c.checkLine(lines.Text())
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.fail("has exited")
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

// fail records the first failure. The caller holds the mutex.
func (c *Client) fail(format string, args ...any) {
	if c.err == nil {
		c.err = fmt.Errorf("the %s client %s; see %s", c.Kind, fmt.Sprintf(format, args...), c.logPath)
	}
}

// Progress returns the number of writes whose watches have fired, and the first failure.
func (c *Client) Progress() (rounds int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rounds, c.err
}

// Kill ends the process. Its session expires.
func (c *Client) Kill() error {
	if err := c.process.Kill(); err != nil {
		return err
	}
	<-c.ended
	return nil
}

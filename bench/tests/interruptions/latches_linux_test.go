//go:build integration

package interruptions

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/sys/subprocess"
)

const (
	numClients = 18
	numWriters = 9
)

// latch is what one client of testdata/Latches.java has reported.
type latch struct {
	host    string // of its server
	leads   bool
	writes  int
	version int      // of its znode, after its last successful write
	inDoubt int      // its failed writes since then
	noticed []string // disconnections, revocations and failed writes
	wrong   []string // what must never happen
}

func (l *latch) record(event, detail string) {
	switch event {
	case "CONNECTED", "RECONNECTED":
		l.host = detail
	case "leads":
		l.leads = true
	case "wrote":
		version, err := strconv.Atoi(detail)
		if err != nil || version <= l.version || version > l.version+l.inDoubt+1 {
			l.wrong = append(l.wrong, fmt.Sprintf("wrote version %s after version %d and %d failed writes", detail, l.version, l.inDoubt))
		}
		l.version = version
		l.inDoubt = 0
		l.writes++
	case "failed":
		l.inDoubt++
		l.noticed = append(l.noticed, detail)
	case "revoked":
		l.leads = false
		l.noticed = append(l.noticed, event)
	case "SUSPENDED":
		l.noticed = append(l.noticed, event)
	default:
		l.wrong = append(l.wrong, event)
	}
}

// latches is a running Latches.java.
type latches struct {
	commands io.Writer
	results  chan string // of the commands

	mu      sync.Mutex
	clients [numClients]latch
}

func startLatches(t *testing.T, classPath, hosts string, properties []string) *latches {
	args := append(properties, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
		"-cp", classPath, "Latches", hosts, strconv.Itoa(numClients), strconv.Itoa(numWriters))
	cmd := exec.Command("java", args...)
	output, writeEnd, err := os.Pipe()
	require.NoError(t, err)
	cmd.Stdout = writeEnd
	cmd.Stderr = os.Stderr
	commands, err := cmd.StdinPipe()
	require.NoError(t, err)
	child, err := subprocess.Spawn(cmd)
	require.NoError(t, err)
	require.NoError(t, writeEnd.Close())

	l := &latches{commands: commands, results: make(chan string, 100)}
	var reading sync.WaitGroup
	reading.Go(func() {
		for lines := bufio.NewScanner(output); lines.Scan(); {
			if err := l.record(lines.Text()); err != nil {
				t.Error(err)
			}
		}
	})
	t.Cleanup(func() {
		require.NoError(t, child.Kill())
		reading.Wait()
		require.NoError(t, output.Close())
	})
	return l
}

func (l *latches) record(line string) error {
	var client int
	var event, detail string
	if _, err := fmt.Fscan(strings.NewReader(line), &client, &event, &detail); err != nil {
		return fmt.Errorf("the clients printed %q: %w", line, err)
	}
	if event == "result" {
		l.results <- detail
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clients[client].record(event, detail)
	return nil
}

// command starts a command of Latches.java.
func (l *latches) command(t *testing.T, name string) {
	t.Helper()
	_, err := fmt.Fprintln(l.commands, name)
	require.NoError(t, err)
}

func (l *latches) awaitResult(t *testing.T) string {
	t.Helper()
	wait.Within(t, waitTimeout, "a command ends", func() bool { return len(l.results) > 0 })
	return <-l.results
}

// awaitWrites waits until every client leads, and every writer has written n more times.
func (l *latches) awaitWrites(t *testing.T, n int) {
	t.Helper()
	l.mu.Lock()
	before := l.clients
	l.mu.Unlock()
	wait.Within(t, waitTimeout, "all clients lead, and all writers write", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		for i, c := range l.clients {
			if !c.leads || i < numWriters && c.writes < before[i].writes+n {
				return false
			}
		}
		return true
	})
}

// settle waits until every client leads, and every writer has written ten more times. It returns the clients' states,
// with what they have noticed since the previous call.
func (l *latches) settle(t *testing.T) (now [numClients]latch) {
	t.Helper()
	l.awaitWrites(t, 10)
	l.mu.Lock()
	defer l.mu.Unlock()
	now = l.clients
	for i := range l.clients {
		l.clients[i].noticed = nil
		l.clients[i].wrong = nil
	}
	return now
}

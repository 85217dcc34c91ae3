package zktest

import (
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
)

// Option configures the servers of Start and Ensemble.
type Option func(*settings)

type settings struct {
	lines []string
	log   io.Writer
}

// Config adds lines of a zoo.cfg, such as "maxClientCnxns=2".
func Config(lines ...string) Option {
	return func(s *settings) { s.lines = append(s.lines, lines...) }
}

// Log sends the servers' logs to w, such as the test's Output.
func Log(w io.Writer) Option { return func(s *settings) { s.log = w } }

// directory is the dataDir of all servers. It exists only on their in-memory disks.
const directory = "/zktest keeps data in memory"

// base is the default configuration: clients get the session timeout that they request, followers have generous
// timeouts for a busy machine, and containers are checked every second.
var base = []string{"tickTime=200", "initLimit=100", "syncLimit=50", "minSessionTimeout=1", "maxSessionTimeout=86400000",
	"maxClientCnxns=0", "4lw.commands.whitelist=*", "znode.container.checkIntervalMs=1000", "clientPortAddress=127.0.0.1",
	"dataDir=" + directory}

// config returns a server's configuration: the test's own zoo.cfg lines, and the defaults that they do not override.
func (s *settings) config(t TB, clientPort int) config.Config {
	t.Helper()
	lines := slices.Clone(s.lines)
	for _, line := range append(slices.Clone(base), "clientPort="+strconv.Itoa(clientPort)) {
		if !s.has(keyOf(line)) {
			lines = append(lines, line)
		}
	}
	c, warnings, err := config.Parse(strings.NewReader(strings.Join(lines, "\n")), "zktest.Config")
	if err != nil {
		t.Fatalf("zktest: %v", err)
	}
	for _, w := range warnings {
		t.Logf("zktest: %s, line %d: %s: %s", w.File, w.Line, w.Key, w.Reason)
	}
	return c
}

// has reports whether the test's own lines set a key.
func (s *settings) has(key string) bool {
	return slices.ContainsFunc(s.lines, func(own string) bool { return keyOf(own) == key })
}

// leaderWait returns actors.Options.MaxLeaderWait. The default syncLimit is long only for the sake of a busy machine, and
// a test that waits for a disconnection should not pay for that. Some tests expect to keep a connection for three or
// four seconds, and others expect to lose it within five or ten.
func (s *settings) leaderWait(c *config.Config) time.Duration {
	if s.has("syncLimit") {
		return 0
	}
	return 9 * c.PeerTimeout / 2
}

func keyOf(line string) string {
	key, _, _ := strings.Cut(line, "=")
	return strings.TrimSpace(key)
}

func (s *settings) logger(id int) zerolog.Logger {
	if s.log == nil {
		return zerolog.Nop()
	}
	return zerolog.New(zerolog.SyncWriter(s.log)).With().Timestamp().Int("server", id).Logger()
}

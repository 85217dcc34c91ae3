package fourletter

import (
	"encoding/binary"
	"flag"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/admin/monitor"
	"troupe/actors/clientconn/audit"
	"troupe/actors/clientconn/session"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

var _ session.FourLetterWords = (*Handler)(nil)

var update = flag.Bool("update", false, "write the golden files")

// apacheVersion is the version in the recorded answers of Apache ZooKeeper.
const apacheVersion = "3.8.0-${mvngit.commit.id}, built on 2024-12-29 17:54 UTC"

const zooCfg = `dataDir=/data
dataLogDir=/log
clientPort=2181
tickTime=2000
4lw.commands.whitelist=*
`

const recordedSession = wire.SessionID(0x100003d9a6c0001)

// everyWord lists all four-letter words except stmk, which takes an argument.
var everyWord = slices.DeleteFunc(slices.Sorted(maps.Keys(wordSpecs)), func(word string) bool { return word == "stmk" })

// TestWhitelist_CoversEveryFourLetterWord: the whitelist knows exactly the words that are answered.
func TestWhitelist_CoversEveryFourLetterWord(t *testing.T) {
	cfg, _, err := config.Parse(strings.NewReader(zooCfg), "zoo.cfg") // this configuration whitelists all words
	if err != nil {
		t.Fatal(err)
	}
	allowed := slices.Sorted(maps.Keys(cfg.FourLetterWords))
	if answered := slices.Sorted(maps.Keys(wordSpecs)); !slices.Equal(allowed, answered) {
		t.Errorf("words in actors/config/keys_fourletter.go:\n%v\nwords in actors/admin/fourletter/words.go:\n%v", allowed, answered)
	}
}

// fixture returns a server in the state in which the answers of Apache ZooKeeper were recorded: there is one client
// with a session, and the connection that sends the word.
func fixture(t *testing.T) (*Handler, *responder.TreeStats) {
	t.Helper()
	cfg, _, err := config.Parse(strings.NewReader(zooCfg), "zoo.cfg")
	if err != nil {
		t.Fatal(err)
	}
	start := time.UnixMilli(1795388628668).UTC()
	m := metrics.NewRegistry()
	m.Started = start
	observe(m.Latency.Reads.Observe, 423, 4, 166, 1, 0, 158)
	m.PacketsReceived.Store(196)
	m.PacketsSent.Store(195)
	asking := m.AddConnection(1, netip.MustParseAddrPort("127.0.0.1:57978"))
	asking.Established = start.Add(9 * time.Second)
	asking.Received.Store(1)
	c := m.AddConnection(2, netip.MustParseAddrPort("[::ffff:127.0.0.1]:40720"))
	c.Established = start
	c.Session.Store(int64(recordedSession))
	c.Timeout.Store(30000)
	c.Received.Store(7)
	c.Sent.Store(7)
	c.LastOp.Store(int32(wire.OpExists))
	c.LastXid.Store(6)
	c.LastZxid.Store(0x97)
	c.LastReply.Store(5068376)
	observe(c.Latency.Observe, 423, 2, 150, 1, 0, 3, 1, 1)
	w := New(&cfg, m)
	m.Checkpoint.RecordWritten(0x80, start)
	w.SetServer(stubControl{})
	w.Version = apacheVersion
	w.Now = func() time.Time { return start.Add(90 * time.Second) }
	w.Host = func() monitor.Host {
		return monitor.Host{Name: "localhost", OS: "Linux", OSVersion: "6.1.0", User: "zk", HomeDir: "/home/zk", WorkingDir: "/srv",
			TempDir: "/tmp", MemoryFree: 3 << 20, MemoryMax: 512 << 20, MemoryUsedPercent: 41, MemoryTotal: 17 << 20, OpenFiles: 21,
			MaxOpenFiles: 1024, Goroutines: 34,
			DataDirSize: 67109337, LogDirSize: 1234}
	}
	return w, &responder.TreeStats{Nodes: 152, Ephemerals: 1, Sessions: 1, DataSize: 1159, Watchers: 1, WatchedPaths: 3,
		Watches: 3, AllWatches: 5, AppliedZxid: 0x97, ClusterVersion: 2, Features: wire.AllFeatures &^ wire.FeatureCreateTTL, Digest: 266246627324,
		SessionEphemerals: map[wire.SessionID][]string{recordedSession: {"/a/e"}},
		SessionTimeouts:   map[wire.SessionID]int32{recordedSession: 30000},
		WatchesBySession:  map[wire.SessionID][]string{recordedSession: {"/none", "/b", "/a", "/b"}},
		WatchesByPath:     map[string][]wire.SessionID{"/b": {recordedSession}, "/a": {recordedSession}, "/none": {recordedSession}},
	}
}

// stubControl is a stub of monitor.ServerControl whose methods do nothing.
type stubControl struct{}

func (stubControl) RequestLead()                 {}
func (stubControl) Yield()                       {}
func (stubControl) Save()                        {}
func (stubControl) Log() (first, last wire.Zxid) { return 0x11, 0x97 }

// observe records latencies. pairs alternates between a duration in milliseconds and its count.
func observe(l func(time.Duration, int), pairs ...int) {
	for i := 0; i < len(pairs); i += 2 {
		l(time.Duration(pairs[i])*time.Millisecond, pairs[i+1])
	}
}

// TestAnswer_MatchesGoldenFiles: the golden files of stat, srvr, cons, conf, isro, gtmk, ruok, crst, srst, wchs, wchc and wchp
// have the answers of Apache ZooKeeper 3.8.0 in this state, except for sizes and directories. Those of the other
// words have Troupe's own answers.
func TestAnswer_MatchesGoldenFiles(t *testing.T) {
	goVersion := regexp.MustCompile(`(go\.version|os\.arch)=.*`)
	for _, name := range everyWord {
		w, d := fixture(t)
		got := goVersion.ReplaceAllString(string(w.Answer(name, nil, d)), "$1=*")
		path := filepath.Join("testdata", name+".txt")
		if *update {
			if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(path)
		if err != nil {
			t.Fatalf("%v; write it with: go test ./actors/admin/fourletter -update", err)
		}
		if got != string(want) {
			t.Errorf("%s: got\n%s\nwant\n%s", name, got, want)
		}
	}
}

// TestDump_GroupsSessionsByExpiryTick: a standalone server and a leader list all sessions by the tick at which they expire,
// as Apache ZooKeeper 3.9.6 does.
func TestDump_GroupsSessionsByExpiryTick(t *testing.T) {
	w, d := fixture(t)
	at := time.Date(2026, 12, 20, 11, 19, 4, 0, time.UTC).UnixMilli()
	d.SessionExpiry = map[wire.SessionID]int64{0x100005468530001: at, 0x100005468530000: at - 1500, 0x100005468530002: at + 1}
	want := `SessionTracker dump:
Session Sets (2)/(3):
2 expire at Sun Dec 20 11:19:04 UTC 2026:
	0x100005468530000
	0x100005468530001
1 expire at Sun Dec 20 11:19:06 UTC 2026:
	0x100005468530002
ephemeral nodes dump:
`
	if got := string(w.Answer("dump", nil, d)); !strings.HasPrefix(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestAnswer_RefusesWhileNotServing(t *testing.T) {
	const sentence = "This ZooKeeper instance is not currently serving requests"
	want := map[string]string{"ruok": "imok", "gtmk": "306", "isro": "null", "hash": sentence}
	for _, name := range []string{"srvr", "stat", "cons", "mntr", "wchs", "wchc", "wchp", "dump", "csnp", "lgif", "apiv", "ftfl"} {
		want[name] = sentence + "\n"
	}
	for _, name := range everyWord {
		w, _ := fixture(t)
		got := string(w.Answer(name, nil, nil))
		if expected, ok := want[name]; ok && got != expected {
			t.Errorf("%s: got %q, want %q", name, got, expected)
		} else if !ok && (got == "" || strings.Contains(got, sentence)) {
			t.Errorf("%s = %q, want a normal answer, since it does not need the data tree", name, got)
		}
	}
}

func TestAnswer_RefusesWordsOutsideTheWhitelist(t *testing.T) {
	w, d := fixture(t)
	w.Config.FourLetterWords = map[string]bool{"ruok": true}
	for _, name := range append([]string{"stmk"}, everyWord...) {
		needsStats, lists := w.NeedsTreeStats(name)
		got := string(w.Answer(name, make([]byte, 8), d))
		switch want := name + " is not executed because it is not in the whitelist.\n"; {
		case name == "ruok":
			if got != "imok" {
				t.Errorf("ruok = %q, want imok", got)
			}
		case got != want:
			t.Errorf("%s answers %q, want %q", name, got, want)
		case needsStats || lists != 0:
			t.Errorf("%s is refused, but still requests the tree's statistics", name)
		}
	}
	if mask := w.TraceMask.Load(); mask != 306 {
		t.Errorf("a refused stmk has set the mask to %d", mask)
	}
}

func TestAnswer_IsEmptyForUnknownCommand(t *testing.T) {
	w, d := fixture(t)
	for _, name := range []string{"abcd", "kill", "", "RUOK"} {
		if got := w.Answer(name, nil, d); len(got) != 0 {
			t.Errorf("%q = %q, want no answer", name, got)
		}
	}
}

func TestAnswer_TraceMaskCanBeSetAndReadBack(t *testing.T) {
	w, d := fixture(t)
	for mask, want := range map[int64]string{511: "511", -1: "-1", 306: "306"} {
		arg := binary.BigEndian.AppendUint64(nil, uint64(mask))
		if got := string(w.Answer("stmk", arg, d)); got != want {
			t.Errorf("stmk %d = %q, want %q", mask, got, want)
		}
		if got := string(w.Answer("gtmk", nil, d)); got != want {
			t.Errorf("gtmk after stmk %d = %q, want %q", mask, got, want)
		}
	}
	if got := w.Answer("stmk", []byte{1, 2}, d); len(got) != 0 {
		t.Errorf("stmk with a 2-byte argument = %q, want no response", got)
	}
}

func TestAnswer_SrstAndCrstResetStatistics(t *testing.T) {
	w, d := fixture(t)
	w.Answer("srst", nil, d)
	if got := string(w.Answer("srvr", nil, d)); !strings.Contains(got, "Latency min/avg/max: 0/0.0/0\nReceived: 0\nSent: 0\n") {
		t.Errorf("srvr after srst does not show zeroed counters: %s", got)
	}
	w.Answer("crst", nil, d)
	if got := string(w.Answer("cons", nil, d)); !strings.Contains(got, "recved=0,sent=0,sid=") || !strings.Contains(got, "maxlat=0)") {
		t.Errorf("cons after crst does not show zeroed counters: %s", got)
	}
}

// TestAnswer_ReportsRealHostStatistics reads the statistics of the real host and process.
func TestAnswer_ReportsRealHostStatistics(t *testing.T) {
	w, d := fixture(t)
	dir := t.TempDir()
	w.Config.DataDir, w.Config.DataLogDir = dir, dir
	if err := os.MkdirAll(filepath.Join(w.Config.StateDir(), "state"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(w.Config.StateDir(), "state", "f"), make([]byte, 12345), 0o644); err != nil {
		t.Fatal(err)
	}
	w.Host = monitor.New(w.Config, w.Metrics).Host
	if got, want := string(w.Answer("dirs", nil, nil)), "datadir_size: 12345\nlogdir_size: 12345\n"; got != want {
		t.Errorf("dirs: got %q, want %q", got, want)
	}
	envi := string(w.Answer("envi", nil, nil))
	for _, pattern := range []string{`(?m)^zookeeper\.version=3\.8\.0-`, `(?m)^host\.name=.`, `(?m)^java\.version=`,
		`(?m)^os\.name=.`, `(?m)^os\.memory\.total=[1-9]\d*MB$`, `(?m)^user\.dir=/`} {
		if !regexp.MustCompile(pattern).MatchString(envi) {
			t.Errorf("envi lacks %s:\n%s", pattern, envi)
		}
	}
	mntr := string(w.Answer("mntr", nil, d))
	for line := range strings.Lines(mntr) {
		if !regexp.MustCompile(`^zk_[a-z0-9_]+\t\S.*\n$`).MatchString(line) {
			t.Errorf("mntr line %q is not a zk_ key, a tab and a value", line)
		}
	}
}

func TestAuditCommand_RecordsAWordOutsideTheWhitelistAsAFailure(t *testing.T) {
	w, _ := fixture(t)
	w.SetWhitelist(map[string]bool{"csnp": true})
	var got []string
	w.Audit = func(e audit.AdminEvent) { got = append(got, e.Operation+" "+e.Result()) }
	for _, word := range []string{"csnp", "ydld", "mntr"} {
		w.AuditCommand(word, "127.0.0.1")
	}
	if want := []string{"csnp success", "ydld failure"}; !slices.Equal(got, want) {
		t.Errorf("audit events = %q, want %q", got, want)
	}
}

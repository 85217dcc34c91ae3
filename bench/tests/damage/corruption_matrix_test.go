//go:build integration

package damage

import (
	"bytes"
	"flag"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

var (
	seed  = flag.Uint64("seed", 1, "chooses the sample, and where in a file the damage is")
	cells = flag.Int("cells", -1, "how many cells of the matrix to run; 0 for all")
)

// file is a kind of file to damage. If several files match, the newest is used.
type file struct {
	name, pattern string
	padding       int    // MiB of log that must be written before such a file exists
	faults        string // the only faults that apply to this file; "" for all
}

var files = []file{
	{name: "log journal", pattern: "log*/*.log"},
	{name: "log table", pattern: "log*/*.ldb"},
	{name: "log manifest", pattern: "log*/MANIFEST-*"},
	{name: "log CURRENT", pattern: "log*/CURRENT"},
	{name: "newest segment", pattern: "log*/segment.1/*.log", padding: 5},
	{name: "full segment", pattern: "log*/segment.1/*.log", padding: 38},
	{name: "segment manifest", pattern: "log*/segment.1/MANIFEST-*", padding: 5, faults: "bit flip, zeroed block, zeroed tail, truncation, empty, deletion"},
	{name: "state table", pattern: "state*/*.ldb"},
	{name: "state manifest", pattern: "state*/MANIFEST-*"},
	{name: "state CURRENT", pattern: "state*/CURRENT"},
	{name: "state journal", pattern: "state*/*.log", faults: "deletion"}, // this file is empty, so it can only be deleted
	{name: "watermark", pattern: "high-watermark"},
	{name: "side file", pattern: "voters", faults: "bit flip, zeroed block, zeroed tail, truncation, empty, deletion"},
}

// fault is one way to corrupt a file. It gets the file's content and the length of the data in it; the rest is
// preallocated zeros. It returns the new content, or nil to delete the file.
type fault struct {
	name   string
	change func(r *rand.Rand, b []byte, used int, older []byte) []byte
}

var faults = []fault{
	{"bit flip", func(r *rand.Rand, b []byte, used int, _ []byte) []byte { b[r.IntN(used)] ^= 1 << r.IntN(8); return b }},
	{"zeroed block", func(r *rand.Rand, b []byte, used int, _ []byte) []byte {
		at := r.IntN(used) &^ 4095
		clear(b[at:min(at+4096, len(b))])
		return b
	}},
	{"zeroed tail", func(r *rand.Rand, b []byte, used int, _ []byte) []byte { clear(b[r.IntN(used):]); return b }},
	{"truncation", func(r *rand.Rand, b []byte, used int, _ []byte) []byte { return b[:r.IntN(used)] }},
	{"empty", func(_ *rand.Rand, b []byte, _ int, _ []byte) []byte { return b[:0] }},
	{"deletion", func(*rand.Rand, []byte, int, []byte) []byte { return nil }},
	{"older version", func(_ *rand.Rand, _ []byte, _ int, older []byte) []byte { return older }},
}

var victims = []string{"follower", "leader", "one of two copies", "two servers", "standalone"}

type cell struct {
	file   file
	fault  fault
	victim string
	kill   bool
}

func (c cell) history() history { return history{c.victim, c.kill, c.file.padding} }

// alwaysSampled are the cases that every random sample includes, because no healthy quorum can make up for a wrong repair.
var alwaysSampled = []cell{
	{files[0], faults[3], "one of two copies", false},
	{files[0], faults[2], "standalone", true},
	{files[3], faults[4], "standalone", true},
	{files[6], faults[3], "standalone", true},
}

func matrix() (all []cell) {
	for _, file := range files {
		for _, fault := range faults {
			for _, victim := range victims {
				if (file.faults == "" || strings.Contains(file.faults, fault.name)) && (file.name != "side file" || victim != "standalone") {
					all = append(all, cell{file, fault, victim, false}, cell{file, fault, victim, true})
				}
			}
		}
	}
	return all
}

func TestMatrix_EveryCorruptedFileIsRepairedOrRefused(t *testing.T) {
	servertest.SkipUnlessLong(t)
	all, n := matrix(), *cells
	rand.New(rand.NewPCG(*seed, 0)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	if n < 0 {
		n = map[bool]int{false: 3, true: 30}[servertest.LongTestsEnabled()]
	}
	if n > 0 {
		all = append(slices.Clone(alwaysSampled), all[:min(n, len(all))]...)
	}
	byHistory := make(map[history][]cell)
	for _, c := range all {
		byHistory[c.history()] = append(byHistory[c.history()], c)
	}
	for h, cells := range byHistory {
		t.Run(h.String(), func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, h)
			for _, c := range cells {
				t.Run(c.file.name+"/"+c.fault.name, func(t *testing.T) { c.run(f.reset(t), f) })
			}
		})
	}
}

func (c *cluster) newest(s *servers.Server, f file) (path string, content []byte) {
	paths, _ := filepath.Glob(filepath.Join(dataOf(s), f.pattern)) // Glob fails only for a malformed pattern
	if len(paths) == 0 {
		return "", nil
	}
	content, _ = os.ReadFile(slices.Max(paths)) // a running server may have removed the file
	return slices.Max(paths), content
}

// damage applies a fault to one file of a stopped server. versions are earlier contents of that file, oldest first.
func (c *cluster) damage(s *servers.Server, f file, fault fault, versions ...[]byte) {
	c.Helper()
	path, b := c.newest(s, f)
	if path == "" {
		c.Fatalf("%s has no %s", s.Dir, f.pattern)
	}
	older := []byte{}
	for _, v := range versions {
		if len(v) > 0 && !bytes.Equal(v, b) {
			older = v
		}
	}
	h := fnv.New64()
	h.Write([]byte(c.Name()))
	b = fault.change(rand.New(rand.NewPCG(*seed, h.Sum64())), b, max(1, len(bytes.TrimRight(b, "\x00"))), older)
	if b == nil {
		require.NoError(c.T, os.Remove(path))
	} else {
		require.NoError(c.T, os.WriteFile(path, b, 0o640))
	}
}

func (cell cell) run(c *cluster, f *fixture) {
	order := c.servers
	damaged := map[string][]*servers.Server{"follower": order[len(order)-1:], "two servers": order[:min(2, len(order))]}[cell.victim]
	if damaged == nil {
		damaged = order[:1]
	}
	predicted := make(map[*servers.Server]prediction)
	for _, s := range damaged {
		c.damage(s, cell.file, cell.fault, f.versions[version{s, cell.file.name}]...)
		predicted[s] = c.check(s)
		c.Logf("outcome %s: %s", predicted[s].Outcome, predicted[s].Damage)
	}
	if cell.victim == "standalone" {
		c.recoverStandalone(order[0], predicted[order[0]])
	} else {
		c.recoverEnsemble(cell.victim, order, predicted)
	}
}

var namedCommand = regexp.MustCompile(`'troupe (repair [^']*)'`)

// recoverStandalone starts the server and, if it refuses to start, runs the command that its error suggests.
func (c *cluster) recoverStandalone(s *servers.Server, p prediction) {
	c.start(s)
	if p.OK {
		c.wantAllWrites(s)
		if p.Damage != "" {
			c.awaitRepairs(s, 1)
		}
		return
	}
	require.NoError(c.T, s.WaitExited(c.ctx))
	command := namedCommand.FindStringSubmatch(c.logOf(s))
	if command == nil || !strings.Contains(c.logOf(s), p.Error) {
		c.Fatalf("want the start to fail with a repair command, as troupe check predicted: %s", p.Error)
	}
	out, err := exec.CommandContext(c.ctx, "sh", "-c", `"$0" `+command[1], c.binary).CombinedOutput()
	if err != nil {
		c.Fatalf("%s: %v: %s", command[0], err, out)
	}
	c.start(s)
	if n := c.missing(s); n > 0 && !bytes.Contains(out, []byte("Lost:")) {
		c.Errorf("%d writes are lost, but the repair command printed: %s", n, out)
	}
}

// recoverEnsemble restarts an ensemble after a fault, and checks how it recovers. The list of servers has the former
// leader first.
func (c *cluster) recoverEnsemble(victim string, order []*servers.Server, predicted map[*servers.Server]prediction) {
	var waiting []*servers.Server
	for _, s := range order {
		if p, damaged := predicted[s]; damaged && !p.OK {
			c.Fatalf("troupe check predicts that a member refuses to start: %s", p.Error)
		} else if p.Outcome == "repair" {
			waiting = append(waiting, s)
		}
	}
	switch {
	case victim == "one of two copies": // only one other server has the latest writes, and it is down
		c.start(order[0], order[2])
		if len(waiting) > 0 && c.awaitsPeers(order[0]) {
			if c.serves(order[2]) {
				c.Fatal("the ensemble serves without its last intact copy")
			}
		} else if predicted[order[0]].Damage == "" || len(waiting) > 0 {
			c.wantAllWrites(order[0], order[2])
		}
		c.start(order[1])
	case len(waiting) == 2:
		c.start(order...)
		if c.awaitsPeers(waiting[0]) && c.awaitsPeers(waiting[1]) {
			c.awaitStatus(waiting[0], "is intact up to")
			c.repairByHand(waiting[0], "--accept-data-loss")
			delete(predicted, waiting[0])
		}
	default:
		c.start(order...)
	}
	for s, p := range predicted {
		if p.Damage != "" { // the scrub finds damage in data that startup does not read
			c.awaitRepairs(s, 1)
		}
	}
	c.wantAllWrites(order...)
	for _, s := range order {
		if n := c.repairs(s); n > 1 || n > 0 && predicted[s].Damage == "" {
			c.Errorf("%s has repaired itself %d times, but troupe check predicted %+v", s.Dir, n, predicted[s])
		}
	}
}

// awaitsPeers reports whether a damaged server waits for a quorum, rather than rebuilding its data from its own files.
func (c *cluster) awaitsPeers(s *servers.Server) bool {
	wait.Within(c.T, timeout, "the server waits, or has repaired itself", func() bool {
		return c.repairs(s) > 0 || strings.Contains(c.logOf(s), `"code":"disk_repair_waiting"`)
	})
	return c.repairs(s) == 0
}

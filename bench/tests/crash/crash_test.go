//go:build integration

package crash

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

const plainKills = 6

func TestMain(m *testing.M) {
	servertest.SetParallelism(4) // most tests wait for servers
	os.Exit(servertest.Run(m))
}

// variants are configurations with few and with many checkpoints, each of which trims the log.
var variants = []struct {
	name   string
	config []string
}{
	{"large log", nil},
	{"checkpoints all the time", []string{"snapCount=100"}},
}

// TestKill_LosesNoWriteOrSession repeatedly kills a server under load, and checks its tree and sessions after each
// restart.
func TestKill_LosesNoWriteOrSession(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	kills := servertest.Rounds(plainKills, 50)
	for i, v := range variants {
		t.Run(v.name, func(t *testing.T) {
			t.Parallel()
			newHarness(t, target(t, v.config...)).run((kills + i) / len(variants))
		})
	}
}

// TestKill_CheckerDetectsLostWrites truncates the log after a kill, as if the disk had lost synced data, and deletes the high
// watermark, so that the server cannot tell and starts. The checker must report the lost writes.
func TestKill_CheckerDetectsLostWrites(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	spec := target(t)
	if spec.Kind != servers.Troupe {
		t.Skip("knows only Troupe's log")
	}
	s := newHarness(t, spec)
	s.prepare(0)
	s.loadAndKill(func() { s.answered(4 * workers * window) }) // wait for more replies than can be in flight, but few enough to fit one WAL file
	cutLog(t, spec.Dir)
	s.restart()
	r, err := s.examine()
	if err == nil && len(r.Check().Violations) == 0 {
		t.Fatal("the checker reported no violation, want it to detect the lost writes")
	}
}

// cutLog removes the second half of the log, which has acknowledged writes, and the watermark that would reveal it. The
// log must be one file: a server notices if one of several files is too short.
func cutLog(t *testing.T, dir string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "data", "troupe", "log", "*.log"))
	if err != nil || len(files) != 1 {
		t.Fatalf("the WAL files are %v (error %v), want exactly one", files, err)
	}
	content, err := os.ReadFile(files[0])
	if err == nil { // the file ends in preallocated zeros
		err = os.Truncate(files[0], int64(len(bytes.TrimRight(content, "\x00"))/2))
	}
	if err == nil {
		err = os.RemoveAll(filepath.Join(dir, "data", "troupe", "high-watermark"))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// target returns the specification of the server that the test kills.
func target(t *testing.T, config ...string) servers.ServerSpec {
	t.Helper()
	kind := servers.Kind(os.Getenv("TROUPE_TARGET"))
	if kind == "" {
		kind = servers.Troupe
	}
	if err := servers.CheckInstalled(kind); err != nil {
		t.Skip(err)
	}
	spec := servers.ServerSpec{Kind: kind, Dir: t.TempDir(), JVMHeap: "256m",
		Config: append([]string{"tickTime=200", "minSessionTimeout=400", "maxSessionTimeout=60000"}, config...)}
	if kind == servers.Troupe {
		spec.Binary = servertest.TroupeBinary(t)
	}
	return spec
}

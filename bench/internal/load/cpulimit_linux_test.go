//go:build integration

package load

import (
	"bytes"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"troupe/actors/sys/subprocess"
)

// outputOf returns the output of a program that is started under the CPU limit.
func outputOf(t *testing.T, enter func() error, program string, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	cmd := exec.Command(program, args...)
	cmd.Stdout = &out
	child, err := subprocess.SpawnWithThreadSetup(enter, cmd)
	if err != nil {
		t.Fatal(err)
	}
	<-child.Exited()
	return out.String()
}

func mayUse(t *testing.T) unix.CPUSet {
	t.Helper()
	var set unix.CPUSet
	if err := unix.SchedGetaffinity(0, &set); err != nil {
		t.Fatal(err)
	}
	return set
}

// TestLimit_PinsServersAndGeneratorToSeparateCPUs: a server gets the first CPU and the load generator the others, until
// the run ends.
func TestLimit_PinsServersAndGeneratorToSeparateCPUs(t *testing.T) {
	before := mayUse(t)
	enter, undo, err := limit(1)
	if err != nil {
		t.Fatal(err)
	}
	if n := strings.TrimSpace(outputOf(t, enter, "nproc")); n != "1" {
		t.Errorf("the server has %s CPUs, want 1", n)
	}
	during := mayUse(t)
	if n := during.Count(); n != max(before.Count()-1, 1) {
		t.Errorf("the load generator has %d of %d CPUs, want all but one", n, before.Count())
	}
	if err := undo(); err != nil {
		t.Fatal(err)
	}
	if after := mayUse(t); after != before {
		t.Errorf("the process had %d CPUs before the limit and has %d after it, want the same set", before.Count(), after.Count())
	}
}

// TestLimit_QuotaUsesATemporaryCgroup: a server is in a control group of its own, which is removed in the end.
func TestLimit_QuotaUsesATemporaryCgroup(t *testing.T) {
	own, err := ownCPUCgroup()
	if err == nil {
		err = unix.Access(own.dir, unix.W_OK)
	}
	if err != nil {
		t.Skipf("no control groups may be made here: %v", err)
	}
	enter, undo, err := limit(0.5)
	if err != nil {
		t.Fatal(err)
	}
	files := "cpu.cfs_quota_us cpu.cfs_period_us"
	if own.isV2 {
		files = "cpu.max"
	}
	quota := outputOf(t, enter, "sh", "-c", `cd "$0/$(grep -o 'troupe-bench-.*' /proc/self/cgroup)" && echo $(cat $1)`, own.dir, files)
	if quota != "50000 100000\n" {
		t.Errorf("quota and period = %q, want 50000 and 100000", quota)
	}
	enterOwn, undoOwn, err := limitEach(0.5)
	if err != nil {
		t.Fatal(err)
	}
	if first := outputOf(t, enterOwn, "cat", "/proc/self/cgroup"); first == outputOf(t, enterOwn, "cat", "/proc/self/cgroup") {
		t.Errorf("two servers are in %s, want a cgroup for each", first)
	}
	if err := undoOwn(); err != nil {
		t.Error(err)
	}
	if err := undo(); err != nil {
		t.Fatal(err)
	}
}

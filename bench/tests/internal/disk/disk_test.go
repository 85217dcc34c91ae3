//go:build integration

package disk

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/sys/subprocess"
)

// mounted mounts a disk with one existing file, named "old", and returns the disk and its mount point.
func mounted(t *testing.T) (*Disk, string) {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "old"), []byte("was"), 0o644))
	d, err := Mount(dir)
	if errors.Is(err, ErrUnavailable) {
		t.Skip(err)
	}
	require.NoError(t, err)
	return d, dir
}

func shell(dir, script string) *exec.Cmd {
	return exec.Command("sh", "-ec", `cd "$0"; `+script, dir)
}

// record runs a shell script on a disk, and returns the recorded operations. In the script, "sync FILE" calls fsync.
func record(t *testing.T, script string) *Recording {
	t.Helper()
	d, dir := mounted(t)
	var out bytes.Buffer
	cmd := shell(dir, script)
	cmd.Stdout, cmd.Stderr = &out, &out
	child, err := subprocess.SpawnWithThreadSetup(d.Enter, cmd)
	if err == nil {
		<-child.Exited()
	}
	r, unmounted := d.Unmount()
	require.NoError(t, errors.Join(err, unmounted))
	if child.ExitCode() != 0 {
		t.Fatalf("script %q failed: %s", script, &out)
	}
	return r
}

func contents(image Image) string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(image)) {
		all = append(all, fmt.Sprintf("%s=%s", name, image[name].Data))
	}
	return strings.Join(all, " ")
}

func TestPowerLoss_DropsUnsyncedWrites(t *testing.T) {
	for script, want := range map[string][TornWrites]string{ // the expected files for the loss modes LoseNothing, LoseAll, LoseData and LoseDirEntries
		"printf a >f":                 {"f=a old=was", "old=was", "f= old=was", "old=was"},
		"printf a >f; sync f":         {"f=a old=was", "old=was", "f=a old=was", "old=was"},
		"printf a >f; sync .":         {"f=a old=was", "f= old=was", "f= old=was", "f=a old=was"},
		"printf a >f; sync f .":       {"f=a old=was", "f=a old=was", "f=a old=was", "f=a old=was"},
		"printf ' so' >>old":          {"old=was so", "old=was", "old=was", "old=was so"},
		": >old":                      {"old=", "old=was", "old=was", "old="},
		"rm old":                      {"", "old=was", "", "old=was"},
		"cat old old >f; mv f old":    {"old=waswas", "old=was", "old=", "old=was"},
		"mkdir d; : >d/f; sync d":     {"d= d/f= old=was", "old=was", "d= d/f= old=was", "old=was"},
		"mkdir d; :>d/f; rm -r d old": {"", "old=was", "", "old=was"},

		"mkdir d; sync .; mv old d/f; sync d": {"d= d/f=was", "d= d/f=was", "d= d/f=was", "d= d/f=was"},
		"mkdir d; :>d/f; mv d/f old; sync .":  {"d= old=", "d= old=", "d= old=", "d= old="},
	} {
		r := record(t, script)
		for loss, want := range want {
			if got := contents(r.ImageAfterPowerLoss(len(r.Steps), LossMode(loss))); got != want {
				t.Errorf("%s; %v: %q, want %q", script, LossMode(loss), got, want)
			}
		}
		if got := contents(r.ImageAfterPowerLoss(0, LoseNothing)); got != "old=was" {
			t.Errorf("%s: the image before the first step is %q, want old=was", script, got)
		}
	}
}

func TestPowerLoss_KeepsUnsyncedFilesInExemptDirectories(t *testing.T) {
	r := record(t, "mkdir a b; sync .; printf 1 >a/f; printf 2 >b/f")
	if got := contents(r.ImageAfterPowerLoss(len(r.Steps), LoseAll, "b")); got != "a= b= b/f=2 old=was" {
		t.Errorf("files after the power loss = %q, want only b/f to keep its data", got)
	}
}

// TestPowerLoss_TearsWritesAtSectors appends to a file so that it has three sectors. Each seed keeps the synced bytes,
// and each sector is written or not; some seeds leave a short file, and some a hole.
func TestPowerLoss_TearsWritesAtSectors(t *testing.T) {
	r := record(t, "printf %01533d 0 >>old")
	whole, seen := r.ImageAfterPowerLoss(len(r.Steps), LoseNothing)["old"].Data, map[string]bool{}
	for seed := range LossMode(200) {
		data, shape := r.ImageAfterPowerLoss(len(r.Steps), TornWrites+seed)["old"].Data, ""
		if !bytes.HasPrefix(data, []byte("was")) {
			t.Fatalf("seed %d: data = %q, want the synced prefix \"was\"", seed, data)
		}
		for from := len("was"); from < len(data); from = (from/sectorSize + 1) * sectorSize {
			switch to := (from/sectorSize + 1) * sectorSize; {
			case bytes.Equal(data[from:to], whole[from:to]):
				shape += "x"
			case bytes.Count(data[from:to], []byte{0}) == to-from:
				shape += "0"
			default:
				t.Fatalf("seed %d: a sector is partly written: %q, want all of it or nothing", seed, data[from:to])
			}
		}
		seen[shape] = true
	}
	for _, shape := range []string{"", "x", "xx", "xxx", "x0x", "0xx", "xx0"} {
		if !seen[shape] {
			t.Errorf("no seed leaves the sectors %q; seen: %v", shape, seen)
		}
	}
}

// TestUnmount_FailsProcessesThatStillUseTheDisk: the test process never sees the mount, and a child that still uses the
// disk gets an error after Unmount.
func TestUnmount_FailsProcessesThatStillUseTheDisk(t *testing.T) {
	d, dir := mounted(t)
	said, says, err := os.Pipe()
	require.NoError(t, err)
	defer said.Close()
	cmd := shell(dir, "exec 3>f; echo begun; while printf a >&3; do :; done")
	cmd.Stdout = says
	child, err := subprocess.SpawnWithThreadSetup(d.Enter, cmd)
	require.NoError(t, errors.Join(err, says.Close()))
	_, err = bufio.NewReader(said).ReadString('\n')
	mounts, unread := os.ReadFile("/proc/thread-self/mounts")
	_, unmounted := d.Unmount()
	require.NoError(t, errors.Join(err, unread, unmounted))
	<-child.Exited()
	if _, err := os.Stat(filepath.Join(dir, "f")); err == nil || bytes.Contains(mounts, []byte(dir)) {
		t.Errorf("the mount is visible outside its namespace:\n%s", mounts)
	}
}

// TestEnter_ChildProcessDoesNotInheritFUSEDescriptor: a child that had the device open would keep the mount alive after
// this process has ended.
func TestEnter_ChildProcessDoesNotInheritFUSEDescriptor(t *testing.T) {
	record(t, "ls -l /proc/$$/fd >list; test -s list; if grep /dev/fuse list; then exit 1; fi")
}

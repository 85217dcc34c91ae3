package memory

import (
	"math"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"troupe/actors/sys/proc"
)

// TestCgroupFiles_IncludeAncestorsAndContainerMounts: the limits of all ancestor cgroups apply, and a container finds
// its own cgroup although it is mounted under another path.
func TestCgroupFiles_IncludeAncestorsAndContainerMounts(t *testing.T) {
	const v1 = "36 32 0:33 %s /sys/fs/cgroup/memory rw,relatime - cgroup cgroup rw,memory\n37 32 0:34 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu\n"
	const v2 = "30 23 0:26 %s /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw\n"
	for name, c := range map[string]struct{ mounts, root, groups, want string }{
		"version 1": {v1, "/", "4:memory:/a/b\n1:cpu:/c\n",
			"/sys/fs/cgroup/memory/a/b/memory.limit_in_bytes /sys/fs/cgroup/memory/a/memory.limit_in_bytes /sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory/memory.stat"},
		"version 1, a container": {v1, "/docker/5f", "4:memory:/docker/5f\n", "/sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory/memory.stat"},
		"version 1, a group in a container": {v1, "/docker/5f", "4:cpu,memory:/docker/5f/x\n",
			"/sys/fs/cgroup/memory/x/memory.limit_in_bytes /sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory/memory.stat"},
		"version 2, a service": {v2, "/", "0::/system.slice/troupe.service\n",
			"/sys/fs/cgroup/system.slice/troupe.service/memory.max /sys/fs/cgroup/system.slice/troupe.service/memory.high " +
				"/sys/fs/cgroup/system.slice/memory.max /sys/fs/cgroup/system.slice/memory.high /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory.high"},
		"version 2, a container":         {v2, "/", "0::/\n", "/sys/fs/cgroup/memory.max /sys/fs/cgroup/memory.high"},
		"version 2, a group not visible": {v2, "/", "0::/../other\n", "/sys/fs/cgroup/memory.max /sys/fs/cgroup/memory.high"},
		"none":                           {"22 1 8:1 / / rw - ext4 /dev/sda1 rw\n", "", "", ""},
	} {
		mounts, err := proc.ParseMounts(strings.NewReader(strings.ReplaceAll(c.mounts, "%s", c.root)))
		if got := cgroupFiles(mounts, c.groups); err != nil || !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%s: got %q, %v; want the cgroup files of the test case", name, got, err)
		}
	}
}

func TestCgroupLimit_ReadsHierarchicalLimitOfCgroupV1(t *testing.T) {
	for _, c := range []struct {
		name, text string
		want       int64
	}{
		{"memory.stat", "cache 4096\nhierarchical_memory_limit 209715200\nhierarchical_memsw_limit 419430400\n", 200 << 20},
		{"memory.stat", "cache 4096\n", 0},
		{"memory.max", "max\n", 0},
		{"memory.max", "1048576\n", 1 << 20},
	} {
		if got, ok := cgroupLimit(c.name, c.text); got != c.want || ok != (c.want > 0) {
			t.Errorf("cgroupLimit(%s, %q) = %d, %v, want %d", c.name, c.text, got, ok, c.want)
		}
	}
}

func TestApplyLimit_TakesTheLowerOfGOMEMLIMITAndTheSystemsLimit(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	defer func(was int64) { requestedLimit = was }(requestedLimit)
	system := SystemLimit()
	system.Bytes -= reservedBytes(system.Bytes)
	for limit, want := range map[int64]Limit{math.MaxInt64: system, 2 * system.Bytes: system, 123456789: {123456789, memLimitEnv}} {
		requestedLimit = limit
		debug.SetMemoryLimit(limit)
		if got := SetGoMemoryLimit(); got != want || debug.SetMemoryLimit(-1) != want.Bytes || GoMemoryLimit() != want.Bytes {
			t.Errorf("GOMEMLIMIT=%d: SetGoMemoryLimit() = %+v with Go's limit at %d, want %+v", limit, got, debug.SetMemoryLimit(-1), want)
		}
	}
}

// TestUsedPercent_FollowsTheMemoryLimit: the used percentage rises as the limit falls, and headroom ends at
// RefusePercent percent.
func TestUsedPercent_FollowsTheMemoryLimit(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	data := make([]byte, 40<<20)
	runtime.GC()
	defer runtime.KeepAlive(data)
	needed := UsedBytes()
	debug.SetMemoryLimit(2 * needed)
	if full, room := UsedPercent(), Headroom(); full < 45 || full > 55 || room < needed/2 || room > needed {
		t.Errorf("at half the limit: usage = %d%%, headroom = %d of %d bytes, want about 50%% and a quarter to half of the bytes", full, room, 2*needed)
	}
	debug.SetMemoryLimit(needed)
	if full, room := UsedPercent(), Headroom(); full < 95 || room != 0 {
		t.Errorf("at the limit: usage = %d%%, headroom = %d bytes, want at least 95%% and no headroom", full, room)
	}
}

// TestUsedPercent_EmptyServerHasHeadroomUnderASmallLimit: an empty server has headroom even if its limit is only twice
// the program's own size.
func TestUsedPercent_EmptyServerHasHeadroomUnderASmallLimit(t *testing.T) {
	runtime.GC()
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	debug.SetMemoryLimit(2 * liveBytes())
	if full, room := UsedPercent(), Headroom(); full >= RefusePercent || room == 0 {
		t.Errorf("an empty server uses %d%% of %d bytes with a headroom of %d, want less than RefusePercent and some headroom", full, GoMemoryLimit(), room)
	}
}

package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"time"

	"troupe/actors/telemetry/version"
)

// Machine describes the machine and the programs that a report comes from. Unknown fields are "".
type Machine struct {
	Cores       int    `json:"cores"`
	CPUModel    string `json:"processor"`
	Kernel      string `json:"kernel"`
	FileSystem  string `json:"fileSystem"` // type of the file system that holds the servers' data
	GoVersion   string `json:"go"`
	JavaVersion string `json:"java,omitempty"`
	Version     string `json:"version"`  // troupe's version
	Revision    string `json:"revision"` // the source of the measured binary; never empty
	// ServerVersions is the version that each target's servers report.
	ServerVersions map[string]string `json:"servers,omitempty"`
	// Load averages over a minute show how busy the machine was with other work.
	LoadAvgBefore string `json:"loadBefore"`
	LoadAvgAfter  string `json:"loadAfter"`
}

// Header is the part that all reports have in common: date, duration and machine.
type Header struct {
	StartTime time.Time `json:"began"`
	Seconds   float64   `json:"tookSeconds"`
	Machine   Machine   `json:"machine"`
	Command   string    `json:"command,omitempty"` // without credentials
}

// NewHeader starts a report on servers that run a binary, this one if it is empty, and keep their data below dir. If java is
// set, it records the JVM's version.
func NewHeader(ctx context.Context, binary, dir string, java bool) (h Header, err error) {
	h = Header{StartTime: time.Now(), Machine: thisMachine(ctx, dir, java)}
	h.Machine.Revision, err = revisionOf(ctx, binary)
	return h, err
}

// End notes how long the measurement took, and the machine's load at its end.
func (h *Header) End() {
	h.Seconds = time.Since(h.StartTime).Seconds()
	h.Machine.LoadAvgAfter = loadAverage()
}

// Summary describes date, machine and programs, for the text above the tables.
func (h *Header) Summary(jvmHeap string) string { return h.Machine.describe(h.StartTime, jvmHeap) }

// thisMachine describes this machine and the file system that holds dir.
func thisMachine(ctx context.Context, dir string, java bool) Machine {
	m := Machine{Cores: runtime.NumCPU(), CPUModel: cpuModel(), GoVersion: runtime.Version(),
		Version: version.Number,
		Kernel:  firstLine("/proc/sys/kernel/osrelease"), FileSystem: fileSystem(dir), LoadAvgBefore: loadAverage()}
	if java {
		// java -version writes to standard error.
		if out, err := exec.CommandContext(ctx, "java", "-version").CombinedOutput(); err == nil {
			m.JavaVersion, _, _ = strings.Cut(string(out), "\n")
		}
	}
	return m
}

func (m *Machine) describe(began time.Time, heap string) string {
	java := ""
	if m.JavaVersion != "" {
		java = fmt.Sprintf(", %s with a heap of %s", m.JavaVersion, heap)
	}
	data := ""
	if m.FileSystem != "" {
		data = ", data on " + m.FileSystem
	}
	var versions strings.Builder
	for _, name := range slices.Sorted(maps.Keys(m.ServerVersions)) {
		fmt.Fprintf(&versions, " %s version: %s.", name, m.ServerVersions[name])
	}
	return fmt.Sprintf("%s, %d cores (%s), Linux %s%s, %s%s; troupe %s, source %s.%s Load average %s before, %s after.",
		began.Format("2006-01-02 15:04"), m.Cores, m.CPUModel, cmp.Or(m.Kernel, "?"), data, m.GoVersion, java,
		m.Version, cmp.Or(m.Revision, "?"), versions.String(), cmp.Or(m.LoadAvgBefore, "?"), cmp.Or(m.LoadAvgAfter, "?"))
}

// RecordVersion records a target's version from a line such as the first of its reply to the four-letter word srvr.
func (m *Machine) RecordVersion(target, answer string) {
	_, version, _ := strings.Cut(answer, ": ") // the line looks like "Zookeeper version: 3.8.0-commit, built on date"
	version, _, _ = strings.Cut(version, ",")
	if m.ServerVersions == nil {
		m.ServerVersions = make(map[string]string)
	}
	m.ServerVersions[target] = version
}

func firstLine(file string) string {
	b, err := os.ReadFile(file)
	if err != nil {
		return ""
	}
	line, _, _ := strings.Cut(string(b), "\n")
	return line
}

func loadAverage() string {
	first, _, _ := strings.Cut(firstLine("/proc/loadavg"), " ")
	return first
}

func cpuModel() string {
	b, err := os.ReadFile("/proc/cpuinfo")
	if err != nil {
		return runtime.GOARCH
	}
	for line := range strings.Lines(string(b)) {
		if key, value, _ := strings.Cut(line, ":"); strings.TrimSpace(key) == "model name" {
			return strings.TrimSpace(value)
		}
	}
	return runtime.GOARCH
}

package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/dustin/go-humanize/english"

	"troupe/bench/internal/chart"
	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/internal/sweep"
)

const (
	resultsDir      = "bench/results"
	chartsDir       = "bench/charts"
	performancePage = "cmd/troupe/manual/performance.md"
	methodsPage     = "bench/README.md"
	resultsPage     = "bench/results/README.md"
	readme          = "README.md"
)

// results is a directory of result files.
type results string

func (r results) file(part string) string { return filepath.Join(string(r), part+".json") }

func (r results) has(p part) bool {
	_, err := os.Stat(r.file(p.name))
	return !errors.Is(err, fs.ErrNotExist) // reading the file reports any other error
}

func read[Report any](all results, part string) (*Report, error) {
	text, err := os.ReadFile(all.file(part))
	if err != nil {
		return nil, err
	}
	return report.ReadJSON[Report](bytes.NewReader(text))
}

// from adapts a function that needs only its own part's results.
func from[Report any](write func(*report.Document, *Report)) func(*report.Document, results, string) error {
	return func(b *report.Document, all results, part string) error {
		r, err := read[Report](all, part)
		if err == nil {
			write(b, r)
		}
		return err
	}
}

// generate returns the new content of the repository's pages and charts, by file name.
func generate(repository string, all results) (map[string][]byte, error) {
	files, err := drawCharts(all)
	if err != nil {
		return nil, err
	}
	sectionsOf := map[string][]part{performancePage: {{name: "machine", write: writeMachine}}, readme: {{name: "summary", write: writeSummary}}}
	for _, p := range parts {
		page := cmp.Or(p.page, performancePage)
		sectionsOf[page] = append(sectionsOf[page], p)
	}
	for page, sections := range sectionsOf {
		text, err := os.ReadFile(filepath.Join(repository, page))
		if err != nil {
			return nil, err
		}
		for _, p := range sections {
			text, err = p.replaceIn(text, all)
			if err != nil {
				return nil, fmt.Errorf("%s: %s: %w", page, p.name, err)
			}
		}
		files[page] = text
	}
	return files, nil
}

// replaceIn replaces the text between the part's markers.
func (p part) replaceIn(page []byte, all results) ([]byte, error) {
	begin := "<!-- figures: " + p.name + " -->\n"
	const end = "<!-- end -->\n"
	before, rest, _ := strings.Cut(string(page), begin)
	old, after, found := strings.Cut(rest, end)
	if !found || strings.Contains(old, "<!--") {
		return nil, fmt.Errorf("want the lines %q and %q", begin, end)
	}
	var b report.Document
	if err := p.write(&b, all, p.name); errors.Is(err, fs.ErrNotExist) {
		b.Paragraphf("No result is published. The command is `%s`.", p.measuredBy().commandLine(options{}))
	} else if err != nil {
		return nil, err
	}
	return []byte(before + begin + strings.TrimSpace(b.Markdown()) + "\n" + end + after), nil
}

func drawCharts(all results) (map[string][]byte, error) {
	files := make(map[string][]byte)
	r, err := sweep.ReadFiles(all.file("sweep"))
	if errors.Is(err, fs.ErrNotExist) {
		return files, nil
	}
	if err != nil {
		return nil, err
	}
	for name, c := range map[string]chart.Chart{
		"throughput-servers.svg": r.ThroughputBySize(load.Troupe),
		"throughput-reads.svg":   r.ThroughputByReads(load.Troupe),
	} {
		c.Title += fmt.Sprintf(" (%s; all servers share %d CPUs)", r.Machine.Version, r.Machine.Cores)
		c.Width = 720
		c.Height = 420
		var svg bytes.Buffer
		if err := c.Render(&svg); err != nil {
			return nil, err
		}
		files[filepath.Join(chartsDir, name)] = svg.Bytes()
	}
	return files, nil
}

// writeMachine names the machine once for all tables. If they are from several machines, it says which is from which.
func writeMachine(b *report.Document, all results, _ string) error {
	var machines []string
	partsOf := make(map[string][]string)
	for _, p := range parts {
		if !all.has(p) {
			continue
		}
		h, err := read[report.Header](all, p.name)
		if err != nil {
			return err
		}
		machine := fmt.Sprintf("%d CPUs (%s)", h.Machine.Cores, h.Machine.CPUModel)
		if partsOf[machine] == nil {
			machines = append(machines, machine)
		}
		partsOf[machine] = append(partsOf[machine], p.name)
	}
	if len(machines) == 0 {
		return nil
	}
	if len(machines) > 1 {
		for i, machine := range machines {
			machines[i] += " for " + english.WordSeries(partsOf[machine], "and")
		}
	}
	b.Paragraphf("The machine has %s.", strings.Join(machines, "; and "))
	return nil
}

// zooKeeperRelease names ZooKeeper with its version; "" if it was not measured.
func zooKeeperRelease(h report.Header) string {
	versions := h.Machine.ServerVersions
	if version, _, _ := strings.Cut(cmp.Or(versions[load.Apache], versions[load.ApacheNetty]), "-"); version != "" {
		return "ZooKeeper " + version
	}
	return ""
}

// describeSource returns the paragraph below a table.
func describeSource(h report.Header, runs string) string {
	commit, _, _ := strings.Cut(h.Machine.Revision, " checked out")
	systems := []string{fmt.Sprintf("Troupe %s (%s)", h.Machine.Version, commit)}
	if release := zooKeeperRelease(h); release != "" {
		systems = append(systems, release)
	}
	if version := h.Machine.ServerVersions[load.Etcd]; version != "" {
		systems = append(systems, "etcd "+version)
	}
	text := english.WordSeries(systems, "and") + "; " + runs
	if h.Command != "" {
		text += fmt.Sprintf(": `%s`", h.Command)
	}
	return text + "."
}

package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"troupe/bench/chart"
	"troupe/bench/load"
	"troupe/bench/report"
	"troupe/bench/sweep"
)

const (
	resultsDir      = "bench/results"
	chartsDir       = "bench/charts"
	performancePage = "cmd/troupe/manual/performance.md"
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
	for page, sections := range map[string][]part{performancePage: parts, readme: {{name: "summary", write: writeSummary}}} {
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
		b.Paragraphf("No result is published. The command is `%s`.", commandLine(p.measuredBy().arguments(options{})))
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

// systemsAndMachine says what was measured, and where.
func systemsAndMachine(h report.Header) string {
	return "Troupe " + h.Machine.Version + peerAndMachine(h)
}

func peerAndMachine(h report.Header) (text string) {
	if version, _, _ := strings.Cut(h.Machine.ServerVersions[load.Apache], "-"); version != "" {
		text += " and ZooKeeper " + version
	}
	return fmt.Sprintf("%s on %d CPUs (%s)", text, h.Machine.Cores, h.Machine.CPUModel)
}

// describeSource returns the paragraph below a table.
func describeSource(h report.Header, runs string) string {
	commit, _, _ := strings.Cut(h.Machine.Revision, " checked out")
	text := fmt.Sprintf("%s, commit %s; %s", systemsAndMachine(h), commit, runs)
	if h.Command != "" {
		text += fmt.Sprintf(": `%s`", h.Command)
	}
	return text + "."
}

package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// event is a line of "go test -json": see "go doc test2json".
type event struct {
	Action, Package, Test, Output string
}

// test is a test that has failed, or has not ended yet.
type test struct {
	name   string
	result string // its "--- FAIL" line, which verbose output has after its log
	log    strings.Builder
}

// packageOutput is what a package has printed. It is held back until the package ends, because packages run in parallel.
type packageOutput struct {
	tests []*test
	lines []string // printed outside of tests; the last one is the verdict
}

var (
	progressLine = regexp.MustCompile(`^=== (RUN|PAUSE|CONT|NAME) `)
	resultLine   = regexp.MustCompile(`^\s*--- (PASS|FAIL|SKIP): `)
	logPosition  = regexp.MustCompile(`(?m)^\s+\S+\.go:\d+: `)
)

// results is what a run of "go test" has done.
type results struct {
	skips         []string // as "PACKAGE TEST: REASON"
	tests         []string // the top-level tests that have started
	emptyPackages []string // those that have passed without running a test
}

// report prints the events as plain "go test" would.
func report(events io.Reader, out io.Writer) (r *results, err error) {
	r = new(results)
	packages := map[string]*packageOutput{}
	hasFailed := false
	for in := bufio.NewReader(events); err == nil; {
		var line []byte
		line, err = in.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) != nil {
			e.Output = string(line)
		}
		if e.Package == "" { // the compiler's output
			fmt.Fprint(out, e.Output)
			continue
		}
		p := cmp.Or(packages[e.Package], new(packageOutput))
		packages[e.Package] = p
		switch {
		case e.Test != "":
			r.skips = append(r.skips, p.addTestEvent(e)...)
			if e.Action == "run" && !strings.Contains(e.Test, "/") {
				r.tests = append(r.tests, e.Test)
			}
		case e.Action == "output":
			p.lines = append(p.lines, e.Output)
		case e.Action == "pass", e.Action == "skip":
			verdict := strings.Join(p.lines[max(len(p.lines)-1, 0):], "")
			fmt.Fprint(out, verdict)
			if strings.Contains(verdict, "[no tests to run]") || strings.Contains(verdict, "[no test files]") {
				r.emptyPackages = append(r.emptyPackages, e.Package)
			}
			delete(packages, e.Package)
		case e.Action == "fail":
			p.print(out)
			hasFailed = true
			delete(packages, e.Package)
		}
	}
	for _, p := range packages { // "go test" was killed
		p.print(out)
	}
	if hasFailed {
		fmt.Fprintln(out, "FAIL")
	}
	if !errors.Is(err, io.EOF) {
		return nil, err
	}
	return r, nil
}

// addTestEvent records an event of a test, and returns the skip that it reports, if any.
func (p *packageOutput) addTestEvent(e event) (skips []string) {
	i := slices.IndexFunc(p.tests, func(t *test) bool { return t.name == e.Test })
	if i < 0 {
		i = len(p.tests)
		p.tests = append(p.tests, &test{name: e.Test})
	}
	t := p.tests[i]
	switch {
	case e.Action == "skip":
		messages := logPosition.Split(t.log.String(), -1)
		reason := strings.Join(strings.Fields(messages[len(messages)-1]), " ")
		p.tests = slices.Delete(p.tests, i, i+1)
		return []string{fmt.Sprintf("%s %s: %s", e.Package, e.Test, reason)}
	case e.Action == "pass":
		p.tests = slices.Delete(p.tests, i, i+1)
	case resultLine.MatchString(e.Output):
		t.result = e.Output
	case !progressLine.MatchString(e.Output):
		t.log.WriteString(e.Output)
	}
	return nil
}

func (p *packageOutput) print(out io.Writer) {
	for _, t := range p.tests {
		if t.result == "" && t.log.Len() > 0 {
			t.result = fmt.Sprintf("--- UNFINISHED: %s\n", t.name)
		}
		fmt.Fprint(out, t.result, t.log.String())
	}
	fmt.Fprint(out, strings.Join(p.lines, ""))
}

// Mutate plants one-line bugs in Go files, and prints those that the tests miss. Build it, and run it in the root of the
// repository:
//
//	mutate -since v1.2.3 cluster >survivors       # the lines that have changed
//	mutate -n 40 persistence/wal                  # a sample
//	mutate -only survivors -tests ./bench/tests/sim cluster
//
// Gremlins only replaces operators, while most of our bugs are a forgotten condition or assignment. It also compiles each
// mutant. Here all mutants of a package are compiled into one test binary, and a variable selects one (mutant schemata).
// No file of the repository changes.
package main

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"log"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

type options struct {
	paths       []string
	since, only string
	sample      int
	seed        uint64
	tests, run  string
}

func main() {
	var o options
	flag.StringVar(&o.since, "since", "", "plant bugs only in the lines that have changed since this `commit`")
	flag.StringVar(&o.only, "only", "", "plant only the survivors in this `file`, the output of an earlier run")
	flag.IntVar(&o.sample, "n", 0, "plant a random sample of this size, instead of all bugs")
	flag.Uint64Var(&o.seed, "seed", 1, "the seed of the sample")
	flag.StringVar(&o.tests, "tests", "", "run the tests in this `directory`, instead of those beside the bug")
	flag.StringVar(&o.run, "run", "", "run only the tests that match this `pattern`")
	flag.Parse()
	o.paths = flag.Args()
	if len(o.paths) == 0 {
		log.Fatal("name the files or directories in which to plant bugs")
	}
	if err := reportSurvivors(o, os.Stdout); err != nil {
		log.Fatal(err)
	}
}

func reportSurvivors(o options, out io.Writer) error {
	mutants, err := selectMutants(o)
	if err != nil {
		return err
	}
	byTests := make(map[string][]mutant)
	for _, m := range mutants {
		dir := cmp.Or(o.tests, filepath.Dir(m.file))
		byTests[dir] = append(byTests[dir], m)
	}
	survivors := 0
	for _, dir := range slices.Sorted(maps.Keys(byTests)) {
		err := testMutants(dir, o.run, byTests[dir], func(m mutant) {
			survivors++
			fmt.Fprintln(out, m)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", dir, err)
		}
	}
	_, err = fmt.Fprintf(out, "the tests find %d of %d bugs\n", len(mutants)-survivors, len(mutants))
	return err
}

// selectMutants keeps the order of findMutants.
func selectMutants(o options) (selected []mutant, err error) {
	files, err := git(append([]string{"ls-files", "--error-unmatch", "--"}, o.paths...)...)
	if err != nil {
		return nil, err
	}
	for file := range strings.FieldsSeq(files) {
		if filepath.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") || strings.Contains(file, "testdata/") {
			continue
		}
		found, err := findMutants(file)
		if err == nil && o.since != "" {
			found, err = inChangedLines(found, file, o.since)
		}
		if err != nil {
			return nil, err
		}
		selected = append(selected, found...)
	}
	if o.only != "" {
		text, err := os.ReadFile(o.only)
		if err != nil {
			return nil, err
		}
		selected = slices.DeleteFunc(selected, func(m mutant) bool { return !strings.Contains(string(text), m.String()) })
	}
	for random := rand.New(rand.NewPCG(o.seed, 0)); o.sample > 0 && len(selected) > o.sample; {
		i := random.IntN(len(selected))
		selected = slices.Delete(selected, i, i+1)
	}
	return selected, nil
}

var hunkHeader = regexp.MustCompile(`(?m)^@@ \S+ \+(\d+),?(\d*) @@`)

func inChangedLines(mutants []mutant, file, since string) ([]mutant, error) {
	diff, err := git("diff", "--no-color", "--no-ext-diff", "--unified=0", since, "--", file)
	if err != nil {
		return nil, err
	}
	changed := make(map[int]bool)
	for _, hunk := range hunkHeader.FindAllStringSubmatch(diff, -1) {
		first, _ := strconv.Atoi(hunk[1]) // the pattern admits only digits
		lines, _ := strconv.Atoi(cmp.Or(hunk[2], "1"))
		for i := range lines {
			changed[first+i] = true
		}
	}
	return slices.DeleteFunc(mutants, func(m mutant) bool { return !changed[m.line] }), nil
}

func git(args ...string) (string, error) {
	command := exec.Command("git", args...)
	command.Stderr = os.Stderr
	out, err := command.Output()
	return string(out), err
}

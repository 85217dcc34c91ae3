package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"
)

const selectorSource = `package %s

import mutantos "os"

var activeMutant = mutantos.Getenv("MUTANT")

func isActiveMutant(id string) bool { return id == activeMutant }
`

// testMutants runs the tests in dir once for each mutant. A bug is found if they fail or hang.
func testMutants(dir, pattern string, mutants []mutant, onSurvivor func(mutant)) (err error) {
	work, err := os.MkdirTemp("", "mutate")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	overlay, err := writeOverlay(work, mutants)
	if err != nil {
		return err
	}
	binary := filepath.Join(work, "test")
	if out, err := exec.Command("go", "test", "-c", "-tags=integration", "-vet=off", "-overlay", overlay, "-o", binary, "./"+dir).CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	if _, err := os.Stat(binary); errors.Is(err, fs.ErrNotExist) {
		binary = "true" // the package has no tests
	}
	test := func(id int, timeout time.Duration) *exec.Cmd {
		// A bug may allocate without end, or leave files behind.
		command := exec.Command("sh", "-c", `ulimit -d 4000000; exec "$0" "$@"`, binary, "-test.failfast", "-test.run", pattern,
			"-test.timeout", timeout.String())
		command.Dir = dir
		command.Env = append(command.Environ(), "MUTANT="+strconv.Itoa(id), "TMPDIR="+work)
		return command
	}
	began := time.Now()
	if out, err := test(-1, 0).CombinedOutput(); err != nil {
		return fmt.Errorf("the tests fail without a bug: %w\n%s", err, out)
	}
	timeout := 5*time.Since(began) + 10*time.Second
	for id, m := range mutants {
		var failed *exec.ExitError
		switch err := test(id, timeout).Run(); {
		case err == nil:
			onSurvivor(m)
		case !errors.As(err, &failed):
			return err
		}
	}
	return nil
}

// writeOverlay writes the sources with all mutants in them, and returns the argument for the go command's -overlay.
func writeOverlay(work string, mutants []mutant) (string, error) {
	sources := make(map[string][]byte)
	insertions := make(map[string]map[int]string) // by file and offset
	for id, m := range mutants {
		if insertions[m.file] == nil {
			insertions[m.file] = make(map[int]string)
			sources[filepath.Join(filepath.Dir(m.file), "active_mutant.go")] = fmt.Appendf(nil, selectorSource, m.pkg)
		}
		at := insertions[m.file]
		before, after := m.guard(id)
		at[m.start] += before
		at[m.end] = after + at[m.end]
	}
	for file, at := range insertions {
		original, err := os.ReadFile(file)
		if err != nil {
			return "", err
		}
		var mutated bytes.Buffer
		for offset, b := range append(original, '\n') {
			mutated.WriteString(at[offset])
			mutated.WriteByte(b)
		}
		sources[file] = mutated.Bytes()
	}
	replace := make(map[string]string)
	for file, source := range sources {
		replace[file] = filepath.Join(work, fmt.Sprint(len(replace), ".go"))
		if err := os.WriteFile(replace[file], source, 0o600); err != nil {
			return "", err
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(work, "overlay.json")
	return path, os.WriteFile(path, overlay, 0o600)
}

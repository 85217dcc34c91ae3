// Testreport reads the output of "go test -json", and prints it as "go test" would without that flag. It appends each
// skipped test that the list of allowed skips lacks to a file, so that the gate can name them all at its end. Its
// arguments are those of "go test", and it fails if their -run pattern matches no test.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
)

func main() {
	list := flag.String("allowed", "", "the list of allowed skips")
	step := flag.String("step", "", "the step of the gate that runs the tests")
	unlisted := flag.String("unlisted", "", "the file to which the other skips are appended")
	flag.Parse()
	if err := run(*list, *step, *unlisted, runPattern(flag.Args())); err != nil {
		fmt.Fprintln(os.Stderr, "testreport:", err)
		os.Exit(2)
	}
}

func run(list, step, unlisted, pattern string) error {
	text, err := os.ReadFile(list)
	if err != nil {
		return err
	}
	allowed, err := parseAllowed(string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", list, err)
	}
	r, err := report(os.Stdin, os.Stdout)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(unlisted, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	for _, skip := range r.skips {
		if !allowed.allows(step, skip) {
			if _, err := fmt.Fprintf(io.MultiWriter(f, os.Stdout), "--- UNLISTED SKIP in step %s: %s\n", step, skip); err != nil {
				return err
			}
		}
	}
	return errors.Join(f.Close(), checkRunPattern(pattern, r))
}

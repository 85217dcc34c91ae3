// Package testcache keeps "go test" from caching the results of tests that it cannot see through.
//
// The go command repeats a cached result until the test binary changes, or a file that the test process itself has opened.
// It knows nothing of what a child process reads: the sources of a program that the test builds, a Java or Python client,
// or the git history. So such a test would pass from the cache after the server was broken.
package testcache

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
)

// Disable keeps the result of the running package's tests out of the cache. Call it from a test, or after testing.M.Run.
//
// The go command stores a result together with the test's log of its inputs, and stores none if that log is missing.
// Listing the sources in the log instead would miss other modules, installed programs, and a file that is edited while
// the tests run, because the go command looks at the files only afterwards.
func Disable() error {
	inputLog := flag.Lookup("test.testlogfile").Value.String()
	if inputLog == "" { // the go command does not cache this run anyway
		return nil
	}
	if err := os.Remove(inputLog); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("keep the result out of the test cache: %w", err)
	}
	return nil
}

//go:build integration

package architecture

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A test that builds a program must not get a cached pass, and the README's test command must come from the cache.
func TestArch_UncachedTestsHaveTheIntegrationTag(t *testing.T) {
	t.Parallel()
	uncached := regexp.MustCompile(`servertest\.Run\(|cmdtest\.Main\(|testcache\.Disable\(|exec\.Command(Context)?\(.*"go",`)
	looked := 0
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if path == root+"/cmd/release" || path == root+"/.ci" { // modules of their own
			return filepath.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		if call := uncached.Find(source); call != nil {
			looked++
			if !strings.HasPrefix(string(source), "//go:build integration") {
				t.Errorf("%s has %s, so it must begin with //go:build integration", path, call)
			}
		}
		return err
	})
	if err != nil || looked < 30 {
		t.Errorf("checked %d files, error %v; want at least 30", looked, err)
	}
}

//go:build integration

package live

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"troupe/actors/actortest/require"
)

// The pages whose commands the test runs.
const (
	liveMigration    = "live-migration.md"
	offlineMigration = "migration.md"
)

// code matches a fenced block or a span.
var code = regexp.MustCompile("(?s)```[a-z]*\n(.*?)```|`([^`]+)`")

// oldAddresses matches the manual's example of a list with an address for each old server.
var oldAddresses = regexp.MustCompile(`old1:\d+,old2:\d+,old3:\d+`)

func (s *site) page(name string) (text string) {
	require.NoError(s.T, filepath.WalkDir("../../../../cmd/troupe/manual", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Name() == name {
			var content []byte
			content, err = os.ReadFile(path)
			text = string(content)
		}
		return err
	}))
	return text
}

// snippet returns the page's first code that is a text, or else the first that begins with it.
func (s *site) snippet(page, begin string) (found string) {
	s.Helper()
	for _, m := range code.FindAllStringSubmatch(s.page(page), -1) {
		text := strings.TrimSpace(m[1] + m[2])
		if text == begin {
			return text
		}
		if found == "" && strings.HasPrefix(text, begin) {
			found = text
		}
	}
	if found == "" {
		s.Fatalf("%s has no code that begins with %q", page, begin)
	}
	return found
}

// printed is like snippet, with these servers and ports in place of the example's.
func (s *site) printed(page, begin string, servers []*server, ports ...int) string {
	s.Helper()
	return oldAddresses.ReplaceAllString(s.snippet(page, begin), strings.Join(addresses(servers, ports...), ","))
}

func addresses(servers []*server, ports ...int) (all []string) {
	for _, v := range servers {
		for _, port := range ports {
			all = append(all, v.address(port))
		}
	}
	return all
}

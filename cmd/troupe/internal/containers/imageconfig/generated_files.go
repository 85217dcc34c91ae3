package imageconfig

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"troupe/wire/properties"
)

// checksumsFile, in the configuration directory, lists the generated credential files as sha256sum does. Unlike a zoo.cfg, a
// password file has no room for a mark of its own.
const checksumsFile = ".generated"

// besideSuffix ends the name of a generated file whose usual name the user has taken.
const besideSuffix = ".generated"

// maxCredentialBytes is more than the variables of a process can hold.
const maxCredentialBytes = 4 << 20

// isGeneratedJAAS reports whether a JAAS file has the exact layout that all releases generate.
func isGeneratedJAAS(content string) bool {
	const rest = `(?:[^"\\]|\\.)*"` // of a quoted string
	module := regexp.QuoteMeta(loginModule)
	return regexp.MustCompile(`^Server \{\n` + module + `(?:    "(?:old_)?user_` + rest + `="` + rest + `\n)+    ;\n\};\n` +
		`Client \{\n` + module + `    username="` + rest + `\n    password="` + rest + `;\n\};\n$`).MatchString(content)
}

// generatedFiles tells the files that a container has generated in its configuration directory from those of the user.
type generatedFiles struct {
	dir          string
	checksums    map[string]string // by name; empty if another user has written them
	written      map[string]string // the checksums of the files that this process has written
	isMountPoint func(path string) bool
}

func readGeneratedFiles(dir string, e Environment) generatedFiles {
	g := generatedFiles{dir: dir, checksums: map[string]string{}, written: map[string]string{}, isMountPoint: e.isMountPoint}
	for line := range strings.Lines(g.text(checksumsFile)) {
		if sum, name, found := strings.Cut(strings.TrimSpace(line), "  "); found {
			g.checksums[name] = sum
		}
	}
	return g
}

func (g generatedFiles) path(name string) string { return filepath.Join(g.dir, name) }

// text returns the content of a file, or "" if it cannot be read.
func (g generatedFiles) text(name string) string {
	text, _ := readRegularFile(g.path(name))
	return text
}

// isUsers reports whether writing content to a file would destroy something that no container has generated.
func (g generatedFiles) isUsers(name, content string) bool {
	old, err := readRegularFile(g.path(name))
	sum, isRecorded := g.checksums[name]
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false
	case errors.Is(err, fs.ErrPermission): // root may have generated it for a script, which has changed its user since
		mayBeRecorded := isRecorded || len(g.checksums) == 0
		return !mayBeRecorded || g.generatedZooCfg() == "" || g.isProvided(name)
	case err != nil:
		return true
	case old == "", old == content:
		return false
	}
	return !isRecorded || sum != checksum(old)
}

// isProvided reports whether a file is mounted or linked, or was found to be the user's at an earlier start.
func (g generatedFiles) isProvided(name string) bool {
	_, noLink := os.Readlink(g.path(name))
	return noLink == nil || g.isMountPoint(g.path(name)) || exists(g.path(name+besideSuffix))
}

// generatedZooCfg returns the existing zoo.cfg up to the mark of a generated one, or "" if it has none.
func (g generatedFiles) generatedZooCfg() string {
	if text, _, hasMark := strings.Cut(g.text("zoo.cfg"), generatedMark); hasMark {
		return text
	}
	return ""
}

// list returns the new content of checksumsFile.
func (g generatedFiles) list() (text string) {
	all := maps.Clone(g.checksums)
	maps.Copy(all, g.written)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		text += all[name] + "  " + name + "\n"
	}
	return text
}

func checksum(content string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(content))) }

// readRegularFile does not open a pipe or a device, which could block.
func readRegularFile(path string) (string, error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a regular file", path)
	}
	content, err := properties.ReadFilePrefix(path, maxCredentialBytes)
	return string(content), err
}

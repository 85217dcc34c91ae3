package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"
)

// Paths relative to the repository's root.
const (
	licenseFile = "LICENSE"
	projectFile = "cmd/troupe/internal/commands/helpcmd/license/project.txt" // what 'troupe version --licenses' prints first
	manualDir   = "cmd/troupe/manual/"
)

// readmeLicense is the last section of the README, once there is a license.
const readmeLicense = "\n## License\n\nSee the file `LICENSE`. `troupe version --licenses` prints it, with the licenses of all linked modules.\n"

// Sentences on the README's first screen, which an address and a license make untrue.
const (
	readmeNoDownload = " There is no download yet."
	readmeNoLicense  = " No license has been chosen yet."
)

// addressPassages are the parts of the manual that depend on whether the project has an address. Each replaces the text
// between the comments "set-project: NAME" and "set-project: end".
var addressPassages = []struct{ page, name, text string }{
	{"install.md", "downloads", "Download the packages, archives and images from the releases at {homepage}, or [build](#build-the-release-artifacts) them from source.\n"},
	{"install.md", "go install", "To install without a clone, and without profile-guided optimization, run:\n\n```sh\nCGO_ENABLED=0 go install {module}/cmd/troupe@latest\n```\n"},
	{"testservers.md", "go get", "Add Troupe to your module:\n\n```sh\ngo get {module}/bench/zktest\n```\n"},
}

func setProjectCommand(args []string) error {
	flags := flag.NewFlagSet("set-project", flag.ExitOnError)
	address := flags.String("address", "", "the repository's address, as `HOST/OWNER/NAME`; it becomes the Go module path")
	license := flags.String("license", "", "the `file` with the text of the license, relative to the top of the repository")
	parseFlags(flags, args)
	root, err := repositoryRoot()
	if err != nil {
		return err
	}
	return setProject(root, *address, *license)
}

// setProject applies an address, a license or both to the work tree at root. It writes nothing unless all edits are possible.
func setProject(root, address, license string) error {
	if address == "" && license == "" {
		return errors.New("set-project needs -address, -license or both")
	}
	e := &edits{root: root, changed: map[string][]byte{}}
	if address != "" {
		if err := e.setAddress(address); err != nil {
			return err
		}
	}
	if license != "" {
		if err := e.setLicense(resolve(root, license)); err != nil {
			return err
		}
	}
	if err := e.describeProject(); err != nil {
		return err
	}
	for _, file := range slices.Sorted(maps.Keys(e.changed)) {
		if err := os.WriteFile(filepath.Join(root, file), e.changed[file], 0o644); err != nil {
			return err
		}
	}
	fmt.Printf("Changed %d files. Review them, run 'go test ./...', and commit them with 'git add -A'.\n", len(e.changed))
	return nil
}

// edits is a work tree with changes that are not written yet.
type edits struct {
	root    string
	changed map[string][]byte // new contents, by path relative to root
}

func (e *edits) read(file string) ([]byte, error) {
	if content, ok := e.changed[file]; ok {
		return content, nil
	}
	return os.ReadFile(filepath.Join(e.root, file))
}

// edit applies a function to the content of a file.
func (e *edits) edit(file string, change func([]byte) ([]byte, error)) error {
	before, err := e.read(file)
	if err != nil {
		return err
	}
	after, err := change(before)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	if !bytes.Equal(before, after) {
		e.changed[file] = after
	}
	return nil
}

func (e *edits) setAddress(address string) error {
	path, err := modulePathOf(address)
	if err != nil {
		return err
	}
	if err := e.renameModule(path); err != nil {
		return err
	}
	fill := strings.NewReplacer("{module}", path, "{homepage}", homepageOf(path))
	for _, p := range addressPassages {
		begin, end := "<!-- set-project: "+p.name+" -->\n", "<!-- set-project: end -->\n"
		passage := regexp.MustCompile(`(?s)` + begin + `.*?` + end)
		err := e.edit(manualDir+p.page, func(text []byte) ([]byte, error) {
			if !passage.Match(text) {
				return nil, fmt.Errorf("the comment %q is missing", strings.TrimSpace(begin))
			}
			return passage.ReplaceAllLiteral(text, []byte(begin+fill.Replace(p.text)+end)), nil
		})
		if err != nil {
			return err
		}
	}
	return e.edit("README.md", func(readme []byte) ([]byte, error) {
		return bytes.ReplaceAll(readme, []byte(readmeNoDownload), nil), nil
	})
}

// modulePathOf converts the address of a repository, with or without https://, to a path that the go command can fetch.
func modulePathOf(address string) (string, error) {
	path := strings.TrimSuffix(strings.TrimPrefix(address, "https://"), "/")
	if strings.HasPrefix(path, "github.com/") { // other hosts may need the suffix, which tells the go command to use Git
		path = strings.TrimSuffix(path, ".git")
	}
	if err := module.CheckPath(path); err != nil {
		return "", fmt.Errorf("-address: %w; want the form HOST/OWNER/NAME", err)
	}
	if _, major, _ := module.SplitPathVersion(path); major != "" {
		return "", fmt.Errorf("-address: the go command would take %q for a major version", major)
	}
	return path, nil
}

func (e *edits) setLicense(file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("-license wants a file with the text of the license: %w", err)
	}
	if len(bytes.TrimSpace(text)) == 0 || !isText(text) {
		return fmt.Errorf("-license: %s is empty, or is not text in UTF-8", file)
	}
	e.changed[licenseFile] = text
	return e.edit("README.md", func(readme []byte) ([]byte, error) {
		readme = bytes.ReplaceAll(readme, []byte(readmeNoLicense), nil)
		if bytes.Contains(readme, []byte("\n## License\n")) {
			return readme, nil
		}
		return slices.Concat(readme, []byte(readmeLicense)), nil
	})
}

func isText(content []byte) bool { return utf8.Valid(content) && !bytes.Contains(content, []byte{0}) }

// describeProject gives projectFile the address and the license, as far as they are chosen.
func (e *edits) describeProject() error {
	goMod, err := e.read("go.mod")
	if err != nil {
		return err
	}
	address := homepageOf(modfile.ModulePath(goMod))
	if address == "" {
		address = "(none yet)"
	}
	license, err := e.read(licenseFile)
	if errors.Is(err, fs.ErrNotExist) {
		license = []byte("Licence: (not chosen yet)")
	} else if err != nil {
		return err
	}
	return e.edit(projectFile, func([]byte) ([]byte, error) {
		return fmt.Appendf(nil, "Troupe\n\nAddress of the source: %s\n\n%s\n", address, bytes.TrimRight(license, "\r\n")), nil
	})
}

// moduleOf returns the path of the Go module at root.
func moduleOf(root string) (string, error) {
	goMod, err := os.ReadFile(filepath.Join(root, "go.mod"))
	return modfile.ModulePath(goMod), err
}

// homepageOf returns the URL of a module, or "" if its path is not an address.
func homepageOf(path string) string {
	if module.CheckPath(path) != nil {
		return ""
	}
	return "https://" + strings.TrimSuffix(path, ".git")
}

func (r *release) hasLicense() bool {
	_, err := os.Stat(filepath.Join(r.root, licenseFile))
	return err == nil
}

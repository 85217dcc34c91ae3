package main

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

var platforms = []string{"linux/amd64", "linux/arm64", "darwin/amd64", "darwin/arm64"}

// links are the names of Apache ZooKeeper's scripts. Invoked under one of them, the binary behaves like that script.
var links = []string{"zkServer.sh", "zkServer-initialize.sh", "zkCli.sh", "zkCleanup.sh"}

// release has the state of a release that is being built.
type release struct {
	root    string // the clone of the repository
	out     string // the output directory
	work    string // a temporary directory with the clone and the binaries
	version string
	// homepage is the project's URL. It is "" until set-project has given the module an address.
	homepage string
	// registry is where the chart, the manifests and the Compose file get the image. It is "" if users load the image themselves.
	registry string
	// staticOnly leaves out the image with Debian's packages.
	staticOnly bool
	at         time.Time // the time of the commit, and of every file in the release
	made       []string  // names of finished files in out
}

// newRelease prepares a release of the last commit in a fresh clone. That excludes uncommitted changes, and makes Go
// stamp the commit into the binaries, which it does not do in a linked work tree.
func newRelease(out string) (*release, error) {
	top, err := repositoryRoot()
	if err != nil {
		return nil, err
	}
	if changed, err := run("git", "status", "--porcelain"); err != nil {
		return nil, err
	} else if changed != "" {
		fmt.Fprintln(os.Stderr, "release: changes that are not committed are left out")
	}
	out = resolve(top, out)
	if err := os.MkdirAll(out, 0o755); err != nil {
		return nil, err
	}
	work, err := os.MkdirTemp("", "troupe-release-")
	if err != nil {
		return nil, err
	}
	r := &release{root: filepath.Join(work, "source"), out: out, work: work}
	return r, r.open(top)
}

// open clones the repository, and reads the release's commit time and version from the clone.
func (r *release) open(top string) error {
	if _, err := run("git", "clone", "--quiet", "--shared", top, r.root); err != nil {
		return err
	}
	if err := os.Chdir(filepath.Join(r.root, "cmd", "release")); err != nil { // the paths in nfpm.yaml are relative to this directory
		return err
	}
	at, err := run("git", "log", "-1", "--format=%ct")
	if err != nil {
		return err
	}
	seconds, err := strconv.ParseInt(at, 10, 64)
	if err != nil {
		return err
	}
	r.at = time.Unix(seconds, 0).UTC()
	module, err := moduleOf(r.root)
	if err != nil {
		return err
	}
	r.homepage = homepageOf(module)
	r.version, err = versionOf(r.root)
	return err
}

func repositoryRoot() (string, error) { return run("git", "rev-parse", "--show-toplevel") }

// resolve interprets a flag's path relative to the repository's root, because "go run -C" changes the working directory.
func resolve(root, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(root, path)
}

// run runs a command, and returns its output.
func run(name string, args ...string) (string, error) {
	out, err := exec.Command(name, args...).Output()
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		err = fmt.Errorf("%w: %s", err, exit.Stderr)
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	return string(bytes.TrimSpace(out)), nil
}

// versionFile declares the version, relative to the repository's root.
const versionFile = "actors/telemetry/version/version.go"

// versionOf reads the release version from the Go source code under root.
func versionOf(root string) (string, error) {
	path := filepath.Join(root, versionFile)
	source, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	found := regexp.MustCompile(`\bNumber = "([^"]+)"`).FindSubmatch(source)
	if found == nil {
		return "", fmt.Errorf("%s has no Number", path)
	}
	return string(found[1]), nil
}

// add builds all release files for one platform, such as linux/amd64.
func (r *release) add(platform string) error {
	system, arch, ok := strings.Cut(platform, "/")
	if !ok || !slices.Contains(platforms, platform) {
		return fmt.Errorf("no such platform; there are %s", strings.Join(platforms, ", "))
	}
	binary, err := r.build(system, arch, ".", "./cmd/troupe", cpuProfile)
	if err != nil {
		return err
	}
	name := "troupe-" + r.version + "-" + system + "-" + arch
	if err := r.save(name+".tar.gz", func(w io.Writer) error { return r.archive(w, name, binary) }); err != nil {
		return err
	}
	if err := r.save(name+".cdx.json", func(w io.Writer) error { return r.sbom(w, nil, binary) }); err != nil {
		return err
	}
	if system != "linux" {
		return nil
	}
	if err := r.saveDeb(arch, binary); err != nil {
		return err
	}
	return r.saveImages(arch, binary)
}

func (r *release) chartFile() string { return "troupe-" + r.version + "-chart.tgz" }

// cpuProfile guides the compiler's optimizations of the server. The command bench/cmd/pgo writes it.
const cpuProfile = "cmd/troupe/cpu.pgo"

// build builds a static binary without debug sections. It uses no build tags, so that a release runs the same code as the
// tests. The module argument is the directory of the command's Go module, and profile is the value of -pgo.
func (r *release) build(system, arch, module, command, profile string) (string, error) {
	binary := filepath.Join(r.work, system+"-"+arch+"-"+filepath.Base(command))
	if _, err := os.Stat(binary); err == nil {
		return binary, nil // this binary was built earlier, to generate the documentation
	}
	cmd := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-pgo="+profile, "-o", binary, command)
	cmd.Dir = filepath.Join(r.root, module)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+system, "GOARCH="+arch)
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	fmt.Fprintf(os.Stderr, "release: building %s for %s/%s, which takes minutes the first time\n", command, system, arch)
	return binary, cmd.Run()
}

// save writes a file to a temporary name, and renames it when it is complete.
func (r *release) save(name string, write func(io.Writer) error) error {
	f, err := os.CreateTemp(r.out, name+".*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // does nothing after the rename
	if err := errors.Join(write(f), f.Chmod(0o644), f.Close()); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	r.made = append(r.made, name)
	fmt.Println(filepath.Join(r.out, name))
	return os.Rename(f.Name(), filepath.Join(r.out, name))
}

// checksums writes the checksums of all files, for sha256sum -c.
func (r *release) checksums() error {
	return r.save("SHA256SUMS", func(w io.Writer) error {
		for _, name := range r.made {
			f, err := os.Open(filepath.Join(r.out, name))
			if err != nil {
				return err
			}
			h := sha256.New()
			_, err = io.Copy(h, f)
			f.Close()
			if err != nil {
				return err
			}
			fmt.Fprintf(w, "%x  %s\n", h.Sum(nil), name)
		}
		return nil
	})
}

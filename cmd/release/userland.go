package main

import (
	"archive/tar"
	"bufio"
	"bytes"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"net/textproto"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// The release of Debian whose packages are the image's userland.
const (
	debianSuite   = "trixie"
	debianVersion = "13"
)

// userlandPackages are the packages that start scripts and health checks need; apt adds their libraries. base-files has
// the common licenses, and /etc/os-release for scanners. The official image's entry point, of which users mount edited
// copies, calls gosu.
var userlandPackages = strings.Fields(`base-files bash coreutils curl findutils gosu grep gzip hostname libc-bin mawk netcat-openbsd
	openssl procps sed tar wget`)

// alternatives are the links that the packages' installation scripts would create.
var alternatives = [][2]string{{"awk", "mawk"}, {"nc", "nc.openbsd"}, {"netcat", "nc.openbsd"}, {"which", "which.debianutils"}}

// omittedDirs have manuals, translations and rare character sets, which the image leaves out.
var omittedDirs = []string{"usr/lib/aarch64-linux-gnu/gconv", "usr/lib/x86_64-linux-gnu/gconv",
	"usr/share/info", "usr/share/lintian", "usr/share/locale", "usr/share/man"}

// userland is the image's lower layer.
type userland struct {
	layer    []byte // a tar archive
	packages []debianPackage
	keytool  string // the path of that binary
}

type debianPackage struct {
	file    string
	control string // as 'dpkg-deb --field' prints it
	fields  textproto.MIMEHeader
}

const dpkgInfoDir = "var/lib/dpkg/info"

// infoFile returns the path of one of the package's files in dpkg's database.
func (p debianPackage) infoFile(extension string) string {
	name := p.fields.Get("Package")
	if p.fields.Get("Multi-Arch") == "same" {
		name += ":" + p.fields.Get("Architecture")
	}
	return path.Join(dpkgInfoDir, name+"."+extension)
}

// packageFiles says in dpkg's two formats which of the image's files a package owns. A scanner judges those by Debian's
// advisories, and any other binary by the upstream versions that it finds inside.
type packageFiles struct{ list, md5sums []byte }

// downloadPackages fetches the packages with mmdebstrap, whose apt verifies them against Debian's keys. Nothing of them
// is run, so it needs neither root nor emulation.
func (r *release) downloadPackages(arch string) (all []debianPackage, err error) {
	if _, err := exec.LookPath("mmdebstrap"); err != nil {
		return nil, errors.New("the image needs Debian's packages: run 'apt-get install mmdebstrap debian-archive-keyring', " +
			"or pass -static-only for the image without a shell")
	}
	dir := filepath.Join(r.work, "packages-"+arch)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	fmt.Fprintf(os.Stderr, "release: downloading Debian's packages for %s\n", arch)
	_, err = run("mmdebstrap", "--mode=chrootless", "--variant=extract", "--format=null", "--architectures="+arch,
		"--include="+strings.Join(userlandPackages, ","), `--aptopt=Acquire::Retries "3"`,
		"--extract-hook=sync-out /var/cache/apt/archives "+dir, debianSuite, os.DevNull)
	if err != nil {
		return nil, err
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*.deb")) // cannot fail: the glob pattern is valid
	for _, file := range files {
		control, err := run("dpkg-deb", "--field", file)
		if err != nil {
			return nil, err
		}
		fields, err := textproto.NewReader(bufio.NewReader(strings.NewReader(control + "\n\n"))).ReadMIMEHeader()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		all = append(all, debianPackage{file: file, control: control, fields: fields})
	}
	if len(all) < len(userlandPackages) {
		return nil, fmt.Errorf("mmdebstrap has left %d packages in %s, want at least %d", len(all), dir, len(userlandPackages))
	}
	return all, nil
}

// buildUserland unpacks Debian's packages, and adds what their installation and ZooKeeper's images would.
func (r *release) buildUserland(arch string) (u *userland, err error) {
	u = new(userland)
	if u.packages, err = r.downloadPackages(arch); err != nil {
		return nil, err
	}
	if u.keytool, err = r.build("linux", arch, "cmd/release", "./keytool", "off"); err != nil {
		return nil, err
	}
	licences, err := r.moduleLicences(u.keytool)
	if err != nil {
		return nil, err
	}
	var layer, status bytes.Buffer
	t := &tree{w: tar.NewWriter(&layer), at: r.at}
	seen := map[string]bool{".": true, "etc/bash.bashrc": true}
	var owned []packageFiles
	for _, p := range u.packages {
		files, err := t.unpack(p.file, seen)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", p.file, err)
		}
		owned = append(owned, files)
		name, rest, _ := strings.Cut(p.control, "\n")
		fmt.Fprintf(&status, "%s\nStatus: install ok installed\n%s\n\n", name, rest)
	}
	for _, link := range alternatives {
		t.link("usr/bin/"+link[0], link[1])
	}
	for _, dir := range []string{"usr/local", "usr/local/bin", "usr/share/doc/keytool"} {
		t.dir(dir, 0o755, 0)
	}
	t.file("var/lib/dpkg/status", 0o644, status.Bytes()) // for vulnerability scanners
	t.file(dpkgInfoDir+"/format", 0o644, []byte("1\n"))  // the names may include an architecture
	for i, p := range u.packages {
		t.file(p.infoFile("list"), 0o644, owned[i].list)
		t.file(p.infoFile("md5sums"), 0o644, owned[i].md5sums)
	}
	t.file("etc/nsswitch.conf", 0o644, []byte("passwd: files\ngroup: files\nhosts: files dns\n"))
	t.file("etc/bash.bashrc", 0o644, []byte("PS1='\\u@\\h:\\w\\$ '\n. "+bashEnv+"\n"))
	t.copy(bashEnv[1:], "userland/bash_env")
	t.copyProgram("usr/bin/sh", "userland/sh")
	t.copyProgram("usr/bin/keytool", u.keytool)
	t.file("usr/share/doc/keytool/copyright", 0o644, licences)
	err = t.close()
	u.layer = layer.Bytes()
	return u, err
}

// bashEnv is the file that every shell reads first.
const bashEnv = "/etc/bash_env"

// unpack adds a package's files. seen has the paths that the archive has already.
func (t *tree) unpack(file string, seen map[string]bool) (files packageFiles, err error) {
	archive, err := exec.Command("dpkg-deb", "--fsys-tarfile", file).Output()
	if err != nil {
		return files, fmt.Errorf("dpkg-deb: %w", err)
	}
	for from := tar.NewReader(bytes.NewReader(archive)); ; {
		h, err := from.Next()
		if err == io.EOF {
			return files, nil
		} else if err != nil {
			return files, err
		}
		name := path.Clean(h.Name)
		if seen[name] || isOmitted(name, h.Typeflag) {
			continue
		}
		seen[name] = true
		content, err := io.ReadAll(from)
		if err != nil {
			return files, err
		}
		if h.Typeflag == tar.TypeLink {
			h.Linkname = path.Clean(h.Linkname)
		}
		const withoutSetID = 0o1777
		t.add(tar.Header{Typeflag: h.Typeflag, Name: name, Linkname: h.Linkname, Mode: h.Mode & withoutSetID}, content)
		files.list = fmt.Appendf(files.list, "/%s\n", name)
		if h.Typeflag == tar.TypeReg {
			files.md5sums = fmt.Appendf(files.md5sums, "%x  %s\n", md5.Sum(content), name)
		}
	}
}

// isOmitted reports whether a file is documentation. A package's license is the file copyright in its directory below
// /usr/share/doc, which may be a link to that of another package.
func isOmitted(name string, kind byte) bool {
	if inDoc, is := strings.CutPrefix(name, "usr/share/doc/"); is {
		isLicense := kind != tar.TypeDir && path.Base(name) == "copyright" && strings.Count(inDoc, "/") == 1
		return strings.Contains(inDoc, "/") && !isLicense
	}
	return slices.ContainsFunc(omittedDirs, func(dir string) bool { return strings.HasPrefix(name, dir+"/") })
}

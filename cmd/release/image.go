package main

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"debug/buildinfo"
	"encoding/pem"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// imageUser is the id of the user zookeeper, as in ZooKeeper's official image.
const imageUser = 1000

// imageDirs are the image's directories that imageUser owns. The first three are volumes.
var imageDirs = []string{"data", "datalog", "logs", "conf"}

// imageScripts are the paths at which the binary stands in for a script, besides ZooKeeper's. Bitnami's chart uses those
// of Bitnami's image.
var imageScripts = strings.Fields(`docker-entrypoint.sh usr/bin/pre-stop.sh usr/bin/restore.sh entrypoint.sh run.sh
	opt/bitnami/scripts/zookeeper/entrypoint.sh opt/bitnami/scripts/zookeeper/run.sh opt/bitnami/scripts/zookeeper/healthcheck.sh`)

// imageScript is the content of each script. It is no link, because a file that is mounted over a link replaces the link's
// target. The second line is for 'bash zkServer.sh'.
const imageScript = `#!/usr/bin/troupe --as-script
exec /usr/bin/troupe --as-script "$0" "$@"
`

// bitnamiLinks recreate the directories of Bitnami's image.
var bitnamiLinks = [][2]string{{"opt/bitnami/zookeeper/bin", "/usr/bin"}, {"opt/bitnami/zookeeper/conf", "/conf"}, {"opt/bitnami/zookeeper/logs", "/logs"}}

// serverLayer returns the image's upper layer, as a tar archive. Alone, it is the -static image.
func (r *release) serverLayer(binary string) ([]byte, error) {
	var files bytes.Buffer
	t := &tree{w: tar.NewWriter(&files), at: r.at}
	for _, dir := range []string{"usr", "usr/bin", "usr/lib", "usr/lib/troupe", "opt", "opt/bitnami", "opt/bitnami/scripts",
		"opt/bitnami/scripts/zookeeper", "opt/bitnami/zookeeper"} {
		t.dir(dir, 0o755, 0)
	}
	t.link("bin", "usr/bin")
	t.copyProgram("usr/bin/troupe", binary)
	t.link("usr/lib/troupe/entrypoint", "/usr/bin/troupe") // by which the binary knows that it runs in the image
	t.file("usr/bin/zkEnv.sh", 0o644, zkEnv)
	for _, name := range links {
		t.file("usr/bin/"+name, 0o755, []byte(imageScript))
	}
	for _, name := range imageScripts {
		t.file(name, 0o755, []byte(imageScript))
	}
	for _, link := range bitnamiLinks {
		t.link(link[0], link[1])
	}
	t.dir("usr/share", 0o755, 0)
	t.dir("usr/share/doc", 0o755, 0)
	t.dir("usr/share/doc/troupe", 0o755, 0)
	t.copy("usr/share/doc/troupe/copyright", r.generated("LICENSES"))
	t.dir("etc", 0o755, 0)
	t.file("etc/passwd", 0o644, []byte("root:x:0:0:root:/:/sbin/nologin\nzookeeper:x:1000:1000::/data:/sbin/nologin\n"))
	t.file("etc/group", 0o644, []byte("root:x:0:\nzookeeper:x:1000:\n"))
	t.file("etc/hosts", 0o644, []byte("127.0.0.1 localhost\n::1 localhost\n")) // container runtimes replace /etc/hosts with their own
	t.dir("etc/ssl", 0o755, 0)
	t.dir("etc/ssl/certs", 0o755, 0)
	t.file("etc/ssl/certs/ca-certificates.crt", 0o644, rootCertificates())
	t.dir("tmp", 0o1777, 0)
	for _, dir := range imageDirs {
		t.dir(dir, 0o775, imageUser) // group root may write, since OpenShift runs containers with an arbitrary user in that group
	}
	for _, dir := range []string{"bitnami", "bitnami/zookeeper", "bitnami/zookeeper/data"} {
		t.dir(dir, 0o775, 0) // a new volume inherits these modes, which Bitnami's user needs
	}
	err := t.close()
	return files.Bytes(), err
}

// moduleLicences returns the licences of the modules that are linked into a binary of this module.
func (r *release) moduleLicences(binary string) (text []byte, err error) {
	info, err := buildinfo.ReadFile(binary)
	if err != nil {
		return nil, err
	}
	text = []byte("This program is part of Troupe: see /usr/share/doc/troupe/copyright. It also contains these modules.\n\n")
	for _, m := range info.Deps {
		dir, err := run("go", "list", "-C", filepath.Join(r.root, "cmd", "release"), "-m", "-f", "{{.Dir}}", m.Path)
		if err != nil {
			return nil, err
		}
		licence, err := os.ReadFile(filepath.Join(dir, "LICENSE"))
		if err != nil {
			return nil, err
		}
		text = fmt.Appendf(text, "%s %s:\n\n%s\n", m.Path, m.Version, licence)
	}
	return text, nil
}

// staticSuffix ends the tag of the image that has no third-party packages.
const staticSuffix = "-static"

// saveImages saves the images of an architecture, and the bill of materials of the one with Debian's packages.
func (r *release) saveImages(arch, binary string) error {
	server, err := r.serverLayer(binary)
	if err != nil {
		return err
	}
	err = r.save(r.imageFile(arch, staticSuffix), func(w io.Writer) error {
		return r.image(w, arch, r.version+staticSuffix, r.imageConfig(), server)
	})
	if err != nil || r.staticOnly {
		return err
	}
	u, err := r.buildUserland(arch)
	if err != nil {
		return err
	}
	config := r.imageConfig()
	config.Env = append(config.Env, "BASH_ENV="+bashEnv)
	if err := r.save(r.imageFile(arch, ""), func(w io.Writer) error { return r.image(w, arch, r.version, config, u.layer, server) }); err != nil {
		return err
	}
	return r.save("troupe-"+r.version+"-image-"+arch+".cdx.json", func(w io.Writer) error { return r.sbom(w, u.packages, binary, u.keytool) })
}

// imageFile names the archive of the image whose tag has a suffix.
func (r *release) imageFile(arch, suffix string) string {
	return "troupe-" + r.version + cmp.Or(suffix, "-image") + "-" + arch + ".tar"
}

// image writes a container image for 'docker load'. The layers are tar archives.
func (r *release) image(w io.Writer, arch, version string, config v1.Config, layers ...[]byte) error {
	image := empty.Image
	for _, files := range layers {
		open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(files)), nil }
		layer, err := tarball.LayerFromOpener(open, tarball.WithCompressionLevel(gzip.DefaultCompression), tarball.WithCompressedCaching)
		if err != nil {
			return err
		}
		image, err = mutate.Append(image, mutate.Addendum{Layer: layer, History: v1.History{Created: v1.Time{Time: r.at}, CreatedBy: "cmd/release"}})
		if err != nil {
			return err
		}
	}
	file, err := image.ConfigFile()
	if err != nil {
		return err
	}
	file = file.DeepCopy()
	file.OS, file.Architecture, file.Created, file.Config = "linux", arch, v1.Time{Time: r.at}, config
	image, err = mutate.ConfigFile(image, file)
	if err != nil {
		return err
	}
	tag, err := name.NewTag("troupe:" + version)
	if err != nil {
		return err
	}
	return tarball.Write(tag, image, w)
}

// rootCertificates returns Mozilla's CA certificates, for backups to S3. A PEM file cannot express that a CA is distrusted after some
// date, so such CAs are left out.
func rootCertificates() (file []byte) {
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			file = append(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return file
}

// imageConfig returns the settings that both images share.
func (r *release) imageConfig() v1.Config {
	labels := map[string]string{"org.opencontainers.image.title": "troupe", "org.opencontainers.image.version": r.version}
	if r.homepage != "" {
		labels["org.opencontainers.image.source"] = r.homepage
	}
	return v1.Config{
		Env: []string{
			"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
			"ZOO_CONF_DIR=/conf", // scripts get the official image's other variables from the entry point, or from bashEnv
			"ZOOCFGDIR=/conf",
		},
		Entrypoint:   []string{"/docker-entrypoint.sh"},
		Cmd:          []string{"zkServer.sh", "start-foreground"},
		ExposedPorts: map[string]struct{}{"2181/tcp": {}, "2888/tcp": {}, "3888/tcp": {}, "8080/tcp": {}},
		Volumes:      map[string]struct{}{"/data": {}, "/datalog": {}, "/logs": {}},
		Labels:       labels,
	}
}

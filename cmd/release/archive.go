package main

import (
	"archive/tar"
	"compress/gzip"
	_ "embed"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"
)

// zkEnv is sourced by shell scripts, so it can't be a link to the binary.
//
//go:embed zkEnv.sh
var zkEnv []byte

// tree writes files into a tar archive, all with the same modification time.
type tree struct {
	w   *tar.Writer
	at  time.Time
	err error
}

func (t *tree) add(h tar.Header, content []byte) {
	if t.err != nil {
		return
	}
	h.ModTime, h.Size, h.Format = t.at, int64(len(content)), tar.FormatPAX
	t.err = t.w.WriteHeader(&h)
	if t.err == nil {
		_, t.err = t.w.Write(content)
	}
}

// dir adds a directory owned by the given user id and by the group root.
func (t *tree) dir(name string, mode int64, user int) {
	t.add(tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: mode, Uid: user}, nil)
}

func (t *tree) file(name string, mode int64, content []byte) {
	t.add(tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: mode}, content)
}

// copy adds a local file to the archive under the given name.
func (t *tree) copy(name, from string) { t.copyWithMode(name, 0o644, from) }

func (t *tree) copyProgram(name, from string) { t.copyWithMode(name, 0o755, from) }

func (t *tree) copyWithMode(name string, mode int64, from string) {
	content, err := os.ReadFile(from)
	if err != nil && t.err == nil {
		t.err = err
	}
	t.file(name, mode, content)
}

func (t *tree) link(name, to string) {
	t.add(tar.Header{Typeflag: tar.TypeSymlink, Name: name, Linkname: to, Mode: 0o777}, nil)
}

// close ends the archive. It returns the first error of all calls.
func (t *tree) close() error {
	if t.err != nil {
		return t.err
	}
	return t.w.Close()
}

// binaries adds the troupe binary to a directory of the archive, with symlinks named after ZooKeeper's scripts.
func (t *tree) binaries(dir, binary string) {
	t.copyProgram(dir+"/troupe", binary)
	for _, name := range links {
		t.link(dir+"/"+name, "troupe")
	}
	t.file(dir+"/zkEnv.sh", 0o644, zkEnv)
}

// archive writes an archive with the layout of Apache ZooKeeper's: bin has the binary, and conf a sample zoo.cfg.
// Man page, completions, alert rules and dashboard are below share.
func (r *release) archive(w io.Writer, name, binary string) error {
	sample, err := os.ReadFile("zoo.cfg")
	if err != nil {
		return err
	}
	z := gzip.NewWriter(w)
	t := &tree{w: tar.NewWriter(z), at: r.at}
	t.dir(name, 0o755, 0)
	t.dir(name+"/bin", 0o755, 0)
	t.binaries(name+"/bin", binary)
	t.dir(name+"/conf", 0o755, 0)
	t.file(name+"/conf/zoo_sample.cfg", 0o644, sample)
	for _, file := range []string{"alerts.yml", "dashboard.json"} {
		t.copy(name+"/share/troupe/"+file, filepath.Join("chart", "monitoring", file))
	}
	if err := errors.Join(r.documents(t, name), t.close()); err != nil {
		return err
	}
	return z.Close()
}

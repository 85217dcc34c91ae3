package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"debug/buildinfo"
	"encoding/json"
	"errors"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// generatedFiles maps each generated file of a release to the troupe arguments that print its content.
var generatedFiles = map[string][]string{
	"troupe.1":    {"man"},
	"LICENSES":    {"version", "--licenses"},
	"troupe.bash": {"completion", "bash"},
	"_troupe":     {"completion", "zsh"},
	"troupe.fish": {"completion", "fish"},
}

func (r *release) generated(name string) string { return filepath.Join(r.work, "texts", name) }

// generateFiles writes generatedFiles, and a gzipped man page for Debian, by running the binary for this machine.
func (r *release) generateFiles() error {
	binary, err := r.build(runtime.GOOS, runtime.GOARCH, ".", "./cmd/troupe", cpuProfile)
	if err != nil {
		return err
	}
	return r.generateFilesWith(binary)
}

func (r *release) generateFilesWith(binary string) error {
	if err := os.MkdirAll(r.generated(""), 0o755); err != nil {
		return err
	}
	for name, args := range generatedFiles {
		said, err := run(binary, args...)
		if err != nil {
			return err
		}
		if err := os.WriteFile(r.generated(name), []byte(said+"\n"), 0o644); err != nil {
			return err
		}
	}
	page, err := os.ReadFile(r.generated("troupe.1"))
	if err != nil {
		return err
	}
	var packed bytes.Buffer
	z, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression) // cannot fail: the compression level is valid
	_, err = z.Write(page)
	return errors.Join(err, z.Close(), os.WriteFile(r.generated("troupe.1.gz"), packed.Bytes(), 0o644))
}

// externalPicture matches links to pictures outside the manual's directory.
var externalPicture = regexp.MustCompile(`\]\((?:\.\./)+([a-z/]+/)([a-z0-9-]+\.svg)\)`)

// documents adds the README, the manual with its pictures, and the generated files to an archive.
func (r *release) documents(t *tree, name string) error {
	var manual []string
	for _, kind := range []string{"*.md", "contributing/*.md", "*.png", "*.svg"} {
		found, _ := filepath.Glob(filepath.Join(r.root, manualDir, kind)) // cannot fail: the glob patterns are valid
		manual = append(manual, found...)
	}
	readme, err := os.ReadFile(filepath.Join(r.root, "README.md"))
	if err != nil {
		return err
	}
	t.file(name+"/README.md", 0o644, bytes.ReplaceAll(readme, []byte(manualDir), []byte("doc/")))
	files := map[string]string{"LICENSES": "LICENSES", "troupe.1": "share/man/man1/troupe.1", "troupe.bash": "share/bash-completion/completions/troupe",
		"_troupe": "share/zsh/site-functions/_troupe", "troupe.fish": "share/fish/vendor_completions.d/troupe.fish"}
	for from := range generatedFiles {
		manual = append(manual, r.generated(from))
	}
	for _, path := range manual {
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		dir := "doc/"
		if filepath.Base(filepath.Dir(path)) == "contributing" {
			dir = "doc/contributing/"
		}
		for _, picture := range externalPicture.FindAllSubmatch(content, -1) {
			t.copy(name+"/"+dir+string(picture[2]), filepath.Join(r.root, string(picture[1]), string(picture[2])))
		}
		content = externalPicture.ReplaceAll(content, []byte("]($2)"))
		to, ok := files[filepath.Base(path)]
		if !ok {
			to = dir + filepath.Base(path)
		}
		t.add(tar.Header{Typeflag: tar.TypeReg, Name: name + "/" + to, Mode: 0o644}, content)
	}
	return nil
}

// component is a module or a package in a bill of materials.
type component struct {
	Type    string `json:"type"`
	Name    string `json:"name"`
	Version string `json:"version"`
	Package string `json:"purl,omitempty"`
}

// sbom writes a software bill of materials in CycloneDX format, for Debian packages and Go binaries.
func (r *release) sbom(w io.Writer, packages []debianPackage, binaries ...string) error {
	var parts []component
	add := func(c component) {
		if !slices.Contains(parts, c) {
			parts = append(parts, c)
		}
	}
	for _, binary := range binaries {
		info, err := buildinfo.ReadFile(binary)
		if err != nil {
			return err
		}
		// Vulnerability databases know Go's standard library as "stdlib".
		goVersion := strings.TrimPrefix(strings.Fields(info.GoVersion)[0], "go")
		add(component{"library", "stdlib", goVersion, "pkg:golang/stdlib@" + goVersion})
		for _, m := range info.Deps {
			if m.Replace != nil {
				m = m.Replace
			}
			add(component{"library", m.Path, m.Version, "pkg:golang/" + m.Path + "@" + m.Version})
		}
	}
	for _, p := range packages {
		add(component{Type: "operating-system", Name: "debian", Version: debianVersion})
		name, version := p.fields.Get("Package"), p.fields.Get("Version")
		qualifiers := url.Values{"arch": {p.fields.Get("Architecture")}, "distro": {"debian-" + debianVersion}}
		if source, _, _ := strings.Cut(p.fields.Get("Source"), " "); source != "" { // Debian's advisories name the source package
			qualifiers.Set("upstream", source)
		}
		add(component{"library", name, version, "pkg:deb/debian/" + name + "@" + url.QueryEscape(version) + "?" + qualifiers.Encode()})
	}
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(map[string]any{"bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1, "components": parts,
		"metadata": map[string]any{"timestamp": r.at.Format("2006-01-02T15:04:05Z"), "component": component{"application", "troupe", r.version, ""}}})
}

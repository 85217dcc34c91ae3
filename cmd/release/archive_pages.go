package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// relativeLink matches the start of a Markdown link or of an HTML picture, and its path without a fragment.
var relativeLink = regexp.MustCompile(`(\]\(|src=")([\w./-]+)`)

// pathInArchive returns where the archive has a document of the repository.
func pathInArchive(source string) string {
	if source == "README.md" {
		return source
	}
	return filepath.Join("doc", strings.TrimPrefix(source, manualDir))
}

// pages adds the README, the manual, and every file that their links lead to, and adapts the links to the archive's layout.
func (r *release) pages(t *tree, name string) error {
	sources, _ := fs.Glob(os.DirFS(r.root), manualDir+"*.md") // cannot fail: the pattern is valid
	sources = append(sources, "README.md")
	for i := 0; i < len(sources); i++ { // sources grows
		content, err := os.ReadFile(filepath.Join(r.root, sources[i]))
		if err != nil {
			return err
		}
		if filepath.Ext(sources[i]) == ".md" {
			content = r.relocateLinks(sources[i], content, func(target string) {
				if !slices.Contains(sources, target) {
					sources = append(sources, target)
				}
			})
		}
		t.file(name+"/"+pathInArchive(sources[i]), 0o644, content)
	}
	return nil
}

// relocateLinks rewrites a page's links to files of the repository, and calls onTarget with each of those files.
func (r *release) relocateLinks(page string, content []byte, onTarget func(string)) []byte {
	return relativeLink.ReplaceAllFunc(content, func(link []byte) []byte {
		parts := relativeLink.FindStringSubmatch(string(link))
		target := filepath.Join(filepath.Dir(page), parts[2])
		if info, err := fs.Stat(os.DirFS(r.root), target); err != nil || info.IsDir() {
			return link // a URL, or code that looks like a link
		}
		onTarget(target)
		moved, _ := filepath.Rel(filepath.Dir(pathInArchive(page)), pathInArchive(target)) // cannot fail: both are inside the archive
		return []byte(parts[1] + moved)
	})
}

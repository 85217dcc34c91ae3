// Package zkpackage finds the paths that a server needs, but an installed Debian package of Apache ZooKeeper controls.
//
// Debian's package takes /var/lib/zookeeper back at each update, deletes that directory at a purge, and deletes the link
// /etc/zookeeper/conf at a removal. A running server notices none of that before its next start.
package zkpackage

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"troupe/actors/config"
)

// Advice names the manual's steps.
const Advice = "Move out of ZooKeeper's directories in 'troupe help migration'"

// names are the packages of Debian, Bigtop and Cloudera.
var names = []string{"zookeeper", "zookeeperd", "zookeeper-bin", "zookeeper-server"}

// scriptedDirs are those that the scripts of the package zookeeper change, whatever its list of files says.
var scriptedDirs = []string{"/var/lib/zookeeper", "/var/log/zookeeper", "/run/zookeeper"}

// Tree is a path that a package controls, with all that is below it.
type Tree struct{ Package, Path string }

// Trees are those of all installed packages.
type Trees []Tree

// Installed returns the trees of this machine's packages, including a package that is removed but not purged yet.
func Installed() Trees { return installedIn("/") }

func installedIn(root string) (all Trees) {
	for _, name := range names {
		list, err := os.ReadFile(filepath.Join(root, "var/lib/dpkg/info", name+".list"))
		if err != nil { // every user may read the list of an installed package
			continue
		}
		paths := strings.Split(string(list), "\n")
		if name == "zookeeper" {
			paths = append(paths, scriptedDirs...)
		}
		for _, path := range paths { // the list has /etc and /var/lib too
			isTop := strings.Contains(filepath.Base(path), "zookeeper") && !strings.Contains(filepath.Dir(path), "zookeeper")
			if tree := (Tree{Package: name, Path: filepath.Join(root, path)}); isTop && !slices.Contains(all, tree) {
				all = append(all, tree)
			}
		}
	}
	return all
}

// Controlling returns the tree that a path is in, or leads through. A tree may be a link or a mount, and so have other names.
func (all Trees) Controlling(path string) (Tree, bool) {
	if len(all) == 0 {
		return Tree{}, false
	}
	tops := make([]fs.FileInfo, len(all))
	for i, tree := range all {
		tops[i], _ = os.Stat(tree.Path) // nil if it is missing, and then only its name can match
	}
	for _, place := range placesOn(path) {
		info, _ := os.Lstat(place) // likewise
		for i, tree := range all {
			if place == tree.Path || os.SameFile(info, tops[i]) {
				return tree, true
			}
		}
	}
	return Tree{}, false
}

// maxLinks is the kernel's limit, which ends a loop.
const maxLinks = 40

// placesOn returns each directory, link and file that the kernel visits to open a path, whose last parts need not exist.
func placesOn(path string) (places []string) {
	if !filepath.IsAbs(path) {
		dir, _ := os.Getwd() // without a working directory, a relative path leads nowhere
		path = dir + "/" + path
	}
	at, links := "/", 0
	for rest := strings.Split(path, "/"); len(rest) > 0 && links <= maxLinks; {
		next := filepath.Join(at, rest[0])
		rest = rest[1:]
		places = append(places, next)
		target, err := os.Readlink(next)
		if err != nil {
			at = next
			continue
		}
		links++
		rest = append(strings.Split(target, "/"), rest...)
		if filepath.IsAbs(target) {
			at = "/"
		}
	}
	return places
}

// Warnings names each path of a configuration that a package controls, and says how to move it.
func (all Trees) Warnings(c *config.Config) (warnings []string) {
	if len(all) == 0 {
		return nil
	}
	for _, required := range c.RequiredPaths() {
		if tree, found := all.Controlling(required.Path); found {
			warnings = append(warnings, fmt.Sprintf("the server needs %s, but an update, a removal or a purge of the package %s can take %s away: %s; see %s",
				required.Path, tree.Package, tree.Path, remedies[required.Use], Advice))
		}
	}
	return warnings
}

var remedies = map[config.PathUse]string{
	config.ForData:     "move the server's files to a directory of its own, such as /var/lib/troupe",
	config.ForID:       "give the server a dataDir of its own, with a plain file as myid",
	config.ForSettings: "copy the file to /etc/troupe, and use that copy",
	config.ForTLS:      "name a path outside that package in zoo.cfg. If something renews the file, do not copy it, but have it written there",
}

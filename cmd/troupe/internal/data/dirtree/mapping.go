// Package dirtree is the one mapping between a subtree of znodes and a directory of files.
//
//	znode                               on disk
//	no children, data (also empty)      a file with exactly those bytes
//	no children, null data              an empty directory
//	children, or the subtree's root     a directory; data that are not empty are its file zknode.data, as in Solr
//
// So files survive a trip through znodes, and znodes one through files. The exception is that a directory does not tell
// null data from empty data. ACLs, kinds and versions have no place on disk.
//
// Locate maps a znode to files, after CheckName has accepted each name of its path. A caller reports a znode that CheckName
// refuses, and writes through an os.Root. On a file system that ignores case, two znodes can map to one file, which
// a caller detects by creating files and directories exclusively.
//
// Read maps files to znodes. It follows the links that stay inside the directory, and refuses other links, loops and special
// files by name. It leaves out .git, whether directory or file. In a directory that has the link ..data, as a Kubernetes volume
// and a mirror do, it also leaves out the names that begin with "..", unless they are links into ..data.
package dirtree

import (
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"strings"
	"unicode"
)

const (
	// DataFile is the name of the file that has the data of its directory's znode.
	DataFile = "zknode.data"
	// CurrentLink is the name of the link to the current files, in a directory whose files all change at once.
	CurrentLink = "..data"
	// PrivatePrefix begins the names of temporary files and of other bookkeeping. No znode is mapped to such a name.
	PrivatePrefix = "..troupe"

	maxNameBytes = 255 // NAME_MAX
)

// Location is where a znode is on disk. Its paths are relative to the top directory, which is ".".
type Location struct {
	Dir  string // the znode's directory; "" if the znode is only a file
	File string // the file with the znode's data; "" if there is none
}

// Locate returns the location of a znode, given its path relative to the subtree's root, which is ".". Only children that
// are written to disk count.
func Locate(relative string, data []byte, hasChildren bool) Location {
	isDir := hasChildren || data == nil || relative == "."
	switch {
	case !isDir:
		return Location{File: relative}
	case len(data) == 0:
		return Location{Dir: relative}
	}
	return Location{Dir: relative, File: path.Join(relative, DataFile)}
}

// CheckName returns why no file can stand for a znode with this name, or nil if one can. The name may come from a server
// that checks nothing.
func CheckName(name string) error {
	switch {
	case name == "." || !filepath.IsLocal(name) || filepath.Base(name) != name || strings.ContainsRune(name, 0):
		return errors.New("its name is not the name of a file")
	case len(name) > maxNameBytes:
		return fmt.Errorf("its name has %d bytes, and a file's may have %d", len(name), maxNameBytes)
	case IsGit(name):
		return errors.New("the name .git is reserved for Git")
	case strings.EqualFold(name, DataFile):
		return fmt.Errorf("the name %s is reserved for the data of a directory's znode", DataFile)
	case name == CurrentLink || strings.HasPrefix(name, PrivatePrefix):
		return fmt.Errorf("the names %s and %s* are reserved", CurrentLink, PrivatePrefix)
	}
	return nil
}

// IsGit reports whether some file system takes a name for .git. As in Git's own check, case does not count, nor do the
// invisible characters that HFS+ ignores, nor the trailing dots and spaces that NTFS ignores.
func IsGit(name string) bool {
	visible := strings.Map(func(r rune) rune {
		if r > unicode.MaxASCII && unicode.Is(unicode.Cf, r) {
			return -1
		}
		return r
	}, name)
	return strings.EqualFold(strings.TrimRight(visible, ". "), ".git")
}

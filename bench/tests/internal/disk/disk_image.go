package disk

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// Image is the files and directories on a disk, by their paths from its root.
type Image map[string]File

// File is a file or directory in an Image.
type File struct {
	Mode fs.FileMode
	Data []byte
}

// reachableFiles returns the files that are reachable from the root directory.
func (all inodeTable) reachableFiles() Image {
	image := Image{}
	var visit func(dir inode, at string)
	visit = func(dir inode, at string) {
		for name, n := range all[dir].names {
			image[path.Join(at, name)] = File{all[n].mode, all[n].data}
			visit(n, path.Join(at, name))
		}
	}
	visit(root, "")
	return image
}

// Checksum returns a checksum of all paths and data.
func (image Image) Checksum() uint64 {
	sum := xxhash.New()
	for _, name := range slices.Sorted(maps.Keys(image)) {
		fmt.Fprintf(sum, "%q %v %x\n", name, image[name].Mode, xxhash.Sum64(image[name].Data))
	}
	return sum.Sum64()
}

// String lists the files with their sizes.
func (image Image) String() (list string) {
	for _, name := range slices.Sorted(maps.Keys(image)) {
		list += fmt.Sprintf("%v %9d %s\n", image[name].Mode, len(image[name].Data), name)
	}
	return list
}

// Write replaces a directory by the image.
func (image Image) Write(dir string) error {
	err := os.RemoveAll(dir)
	if err == nil {
		err = os.Mkdir(dir, 0o755)
	}
	for _, name := range slices.Sorted(maps.Keys(image)) { // a directory sorts before its files
		switch f := image[name]; {
		case err != nil:
		case f.Mode.IsDir():
			err = os.Mkdir(filepath.Join(dir, name), f.Mode.Perm())
		default:
			err = os.WriteFile(filepath.Join(dir, name), f.Data, f.Mode)
		}
	}
	return err
}

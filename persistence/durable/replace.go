package durable

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Replace atomically and durably creates or replaces a file with what write writes. If write fails, the file stays as
// it was. The new file is created with the given mode, less the umask; write may change its mode and owner. Unlike
// WriteFile, Replace uses a hidden temporary file with a unique name, so it suits directories that other programs use.
func Replace(path string, mode fs.FileMode, write func(*os.File) error) error {
	temp := filepath.Join(filepath.Dir(path), ".troupe-"+rand.Text()[:12])
	f, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		if cause := errors.Unwrap(err); cause != nil { // the temporary name would only confuse
			err = &fs.PathError{Op: "write", Path: path, Err: cause}
		}
		return err
	}
	err = errors.Join(write(f), f.Sync(), f.Close())
	if err == nil {
		err = RenameUnsynced(temp, path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(temp))
	}
	return SyncDir(filepath.Dir(path))
}

// Content returns a function for Replace that writes the given bytes.
func Content(content []byte) func(*os.File) error {
	return func(f *os.File) error {
		_, err := f.Write(content)
		return err
	}
}

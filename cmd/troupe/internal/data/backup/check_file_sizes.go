package backup

import (
	"errors"
	"fmt"
	"io/fs"
)

// checkSize returns an error if a backup file is missing or has the wrong size. It does not read the file.
func (p *FileEntry) checkSize(dir storage) error {
	size, err := dir.size(p.File)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s is missing", p.File)
	case err == nil && size != p.Bytes:
		return fmt.Errorf("%s has %d bytes, but the backup's manifest lists %d", p.File, size, p.Bytes)
	}
	return err
}

// checkSizes checks the existence and size of the files needed to restore the given zxid or any later one: the newest
// snapshot at or before that zxid, and all later files.
func (m *Manifest) checkSizes(dir storage, since Zxid) error {
	first := len(m.Snapshots) - 1
	for first > 0 && m.Snapshots[first].Zxid > since {
		first--
	}
	for i := range m.Snapshots[first:] {
		if err := m.Snapshots[first+i].checkSize(dir); err != nil {
			return err
		}
	}
	for i := range m.Logs {
		if l := &m.Logs[i]; l.LastZxid > m.Snapshots[first].Zxid {
			if err := l.checkSize(dir); err != nil {
				return err
			}
			if l.Damaged {
				return fmt.Errorf("%s does not match its checksum", l.File)
			}
		}
	}
	return nil
}

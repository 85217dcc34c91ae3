package unlocked

import (
	"bytes"
	"io"
	"io/fs"
	"os"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/internal/ldb"
)

// frozenJournal is a journal as it was at one moment. The server appends to the file, or overwrites the zeros that it has
// preallocated, so the bytes up to the last one that is not zero stay as they are.
type frozenJournal struct {
	path          string
	dataEnd, size int64
}

func freezeJournal(path string) (*frozenJournal, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, err
	}
	j := &frozenJournal{path: path, dataEnd: size, size: size}
	block, zeros := make([]byte, ldb.BlockSize), make([]byte, ldb.BlockSize)
	for j.dataEnd > 0 {
		start := max(j.dataEnd-ldb.BlockSize, 0)
		n, err := f.ReadAt(block[:j.dataEnd-start], start)
		if err != nil && err != io.EOF { // the server may have cut the zeros off
			return nil, err
		}
		if j.dataEnd = start; !bytes.Equal(block[:n], zeros[:n]) {
			j.dataEnd += int64(len(bytes.TrimRight(block[:n], "\x00")))
			break
		}
	}
	return j, nil
}

func (j *frozenJournal) open() (storage.Reader, error) {
	f, err := os.Open(j.path)
	if err != nil {
		return nil, err
	}
	return struct {
		*io.SectionReader
		io.Closer
	}{j.readFrom(f), f}, nil
}

// readFrom returns the journal's content, given its file or a copy.
func (j *frozenJournal) readFrom(file io.ReaderAt) *io.SectionReader {
	return io.NewSectionReader(zeroAfter{file: file, path: j.path, end: j.dataEnd}, 0, j.size)
}

// zeroAfter reads a file up to an offset, and zeros from there on.
type zeroAfter struct {
	file io.ReaderAt
	path string
	end  int64
}

func (z zeroAfter) ReadAt(b []byte, offset int64) (int, error) {
	wanted := int(min(int64(len(b)), max(z.end-offset, 0)))
	n, err := z.file.ReadAt(b[:wanted], offset)
	if n < wanted {
		if err == io.EOF { // the server shortens a file to remove it, which must not look like the end of the log
			err = &fs.PathError{Op: "read", Path: z.path, Err: fs.ErrNotExist}
		}
		return n, err
	}
	clear(b[n:])
	return len(b), nil
}

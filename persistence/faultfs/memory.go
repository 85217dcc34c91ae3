package faultfs

import (
	"bytes"
	"fmt"
	"os"
	"sync"

	"github.com/syndtr/goleveldb/leveldb/storage"
)

// memoryStorage is an in-memory LevelDB storage. Unlike LevelDB's own, it lets a file be read while it is being written, as a
// file system does.
type memoryStorage struct {
	mu    sync.Mutex
	files map[storage.FileDesc][]byte
	meta  storage.FileDesc
}

func newMemory() *memoryStorage { return &memoryStorage{files: make(map[storage.FileDesc][]byte)} }

type noLock struct{}

func (noLock) Unlock() {}

func (m *memoryStorage) Lock() (storage.Locker, error) { return noLock{}, nil }
func (m *memoryStorage) Log(string)                    {}
func (m *memoryStorage) Close() error                  { return nil }

func (m *memoryStorage) SetMeta(fd storage.FileDesc) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.meta = fd
	return nil
}

func (m *memoryStorage) GetMeta() (storage.FileDesc, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, ok := m.files[m.meta]; !ok {
		return storage.FileDesc{}, os.ErrNotExist
	}
	return m.meta, nil
}

func (m *memoryStorage) List(t storage.FileType) (fds []storage.FileDesc, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for fd := range m.files {
		if fd.Type&t != 0 {
			fds = append(fds, fd)
		}
	}
	return fds, nil
}

type memoryReader struct{ *bytes.Reader }

func (memoryReader) Close() error { return nil }

func (m *memoryStorage) Open(fd storage.FileDesc) (storage.Reader, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	b, ok := m.files[fd]
	if !ok {
		return nil, os.ErrNotExist
	}
	return memoryReader{bytes.NewReader(b)}, nil
}

func (m *memoryStorage) Create(fd storage.FileDesc) (storage.Writer, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.files[fd] = nil
	return &memoryWriter{m, fd}, nil
}

func (m *memoryStorage) Reopen(fd storage.FileDesc) (storage.Writer, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, ok := m.files[fd]; !ok {
		return nil, os.ErrNotExist
	}
	return &memoryWriter{m, fd}, nil
}

func (m *memoryStorage) Remove(fd storage.FileDesc) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, ok := m.files[fd]; !ok {
		return os.ErrNotExist
	}
	delete(m.files, fd)
	return nil
}

func (m *memoryStorage) Rename(from, to storage.FileDesc) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	b, ok := m.files[from]
	if !ok {
		return os.ErrNotExist
	}
	delete(m.files, from)
	m.files[to] = b
	return nil
}

type memoryWriter struct {
	storage *memoryStorage
	fd      storage.FileDesc
}

func (w *memoryWriter) Write(p []byte) (int, error) {
	w.storage.mu.Lock()
	defer w.storage.mu.Unlock()
	w.storage.files[w.fd] = append(w.storage.files[w.fd], p...)
	return len(p), nil
}

// WriteAt implements io.WriterAt. It refuses an offset beyond the end of the file.
func (w *memoryWriter) WriteAt(p []byte, at int64) (int, error) {
	w.storage.mu.Lock()
	defer w.storage.mu.Unlock()
	b := w.storage.files[w.fd]
	if at > int64(len(b)) {
		return 0, fmt.Errorf("a hole before %d", at)
	}
	n := copy(b[at:], p)
	w.storage.files[w.fd] = append(b, p[n:]...)
	return len(p), nil
}

// Truncate shortens the file to size bytes.
func (w *memoryWriter) Truncate(size int64) error {
	w.storage.mu.Lock()
	defer w.storage.mu.Unlock()
	w.storage.files[w.fd] = w.storage.files[w.fd][:size:size]
	return nil
}

func (*memoryWriter) Sync() error  { return nil }
func (*memoryWriter) Close() error { return nil }

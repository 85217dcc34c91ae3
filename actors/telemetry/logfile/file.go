// Package logfile writes a background server's log file. It rotates the file by size, and tolerates logrotate or a user
// renaming, removing or truncating it.
package logfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"gopkg.in/natefinch/lumberjack.v2"

	"troupe/actors/telemetry/logs"
)

const (
	// MaxSize is the size in bytes at which the file is rotated.
	MaxSize = 20 << 20
	// MaxBackups is the number of compressed rotated files that are kept.
	MaxBackups = 5

	permissions = 0o640 // the log has paths and addresses, which not every user may read
)

// File is an open log file. Each Write has whole lines.
type File struct {
	mu        sync.Mutex
	path      string
	file      *os.File
	rotator   lumberjack.Logger // rotates the log: renames the full file, and compresses and removes older ones
	maxSize   int64             // size limit in bytes
	lostLines int               // number of lines lost to write errors since the last successful write
}

// Open opens the file at path, or creates it.
func Open(path string) (*File, error) {
	f := &File{path: path, maxSize: MaxSize, rotator: lumberjack.Logger{Filename: path, MaxBackups: MaxBackups, Compress: true}}
	if err := f.open(); err != nil {
		return nil, fmt.Errorf("log file: %w", err)
	}
	return f, nil
}

// open opens the file that is now at the path, in append mode so that others may truncate it.
func (f *File) open() error {
	file, err := os.OpenFile(f.path, os.O_RDWR|os.O_CREATE|os.O_APPEND, permissions)
	if err != nil {
		return err
	}
	if f.file != nil {
		_ = f.file.Close() // an error does not matter, since all lines are written
	}
	f.file = file
	return f.endLine()
}

// endLine terminates a partial last line that a machine crash has left.
func (f *File) endLine() error {
	info, err := f.file.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return err
	}
	last := make([]byte, 1)
	if _, err := f.file.ReadAt(last, info.Size()-1); err != nil || last[0] == '\n' {
		return err
	}
	_, err = io.WriteString(f.file, "\n")
	return err
}

// Reopen reopens the log file by its path. Call it after the file was renamed, as by logrotate.
func (f *File) Reopen() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.open()
}

// Write appends whole lines or nothing. After a failure, the next successful write first logs how many lines were
// lost.
func (f *File) Write(line []byte) (int, error) {
	if err := f.WriteUncounted(line); err != nil {
		f.mu.Lock()
		f.lostLines += bytes.Count(line, []byte("\n"))
		f.mu.Unlock()
		return 0, err
	}
	return len(line), nil
}

// WriteUncounted is Write without counting lost lines.
func (f *File) WriteUncounted(line []byte) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.rotateIfNeeded(len(line)); err != nil {
		return err
	}
	if f.lostLines > 0 {
		if err := f.append(logs.LostLinesNotice(f.lostLines)); err != nil {
			return err
		}
		f.lostLines = 0
	}
	return f.append(line)
}

// append writes a line. If only a part of it fits on the disk, it removes that part.
func (f *File) append(line []byte) error {
	n, err := f.file.Write(line)
	if err == nil || n == 0 {
		return err
	}
	info, statErr := f.file.Stat()
	if statErr != nil {
		return errors.Join(err, statErr)
	}
	return errors.Join(err, f.file.Truncate(info.Size()-int64(n)))
}

// rotateIfNeeded opens a new file if the current one was renamed or removed, or n more bytes would exceed its limit.
func (f *File) rotateIfNeeded(n int) error {
	mine, err := f.file.Stat()
	if err != nil {
		return err
	}
	there, err := os.Stat(f.path)
	switch {
	case err != nil || !os.SameFile(mine, there):
		return f.open()
	case !there.Mode().IsRegular() || there.Size() == 0 || there.Size()+int64(n) <= f.maxSize:
		return nil
	}
	if f.rotator.Rotate() != nil {
		return nil // keep writing to the current file
	}
	_ = f.rotator.Close() // lumberjack has opened the new file, but not in append mode
	return f.open()
}

// Sync makes the lines of the current file durable, unless that is a pipe or a terminal.
func (f *File) Sync() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if info, err := f.file.Stat(); err != nil || !info.Mode().IsRegular() {
		return err
	}
	return f.file.Sync()
}

// Close closes the file.
func (f *File) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.file.Close()
}

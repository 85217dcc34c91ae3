package chaos

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// damageFault returns a fault that kills a follower and then corrupts its data directory with the given function. The server
// may detect the corruption at its next start, or later.
func damageFault(how func(data string, rnd *rand.Rand) error) func(*Injector) error {
	return func(s *Injector) error {
		v := s.victims(oneFollower)[0]
		if err := s.WipeCorrupted(v); err != nil {
			return err
		}
		s.damaged[v] = true
		s.starts = append(s.starts, s.restart(v))
		if err := s.Terminate(syscall.SIGKILL, v); err != nil {
			return err
		}
		return how(filepath.Join(s.Dir(v), "data"), s.rnd)
	}
}

// WipeCorrupted restarts the servers that earlier faults have corrupted, except server v, with empty disks. That way at most
// one server is corrupt at a time, never a quorum.
func (s *Injector) WipeCorrupted(v int) error {
	for r := range s.damaged {
		if r == v {
			continue
		}
		if err := s.Terminate(syscall.SIGKILL, r); err != nil {
			return err
		}
		if err := s.restartEmpty(r); err != nil {
			return err
		}
		if s.awaitVoters != nil {
			if err := s.awaitVoters(s.ctx, r); err != nil {
				return err
			}
		}
	}
	return nil
}

// restartEmpty starts a server with empty disks.
func (s *Injector) restartEmpty(v int) error {
	delete(s.damaged, v)
	return errors.Join(s.Wipe(v), s.Ensemble.Start(s.ctx, v))
}

// StartServers starts the servers with the given indexes, or all servers if none is given. If a server refuses to start
// because its files are corrupt, and no operator repairs it, it is restarted with an empty disk.
func (s *Injector) StartServers(which ...int) error {
	err := s.Ensemble.Start(s.ctx, which...)
	switch {
	case err == nil || s.ctx.Err() != nil:
		return err
	case s.retryStart != nil:
		return s.retryStart(s.ctx, err, which)
	case !strings.Contains(err.Error(), "damaged"):
		return err
	}
	for v := range s.damaged {
		if !s.Servers[v].Running() {
			return errors.Join(s.restartEmpty(v), s.Ensemble.Start(s.ctx, which...))
		}
	}
	return err
}

// truncateWAL truncates the WAL by a few bytes, like a torn write.
func truncateWAL(data string, rnd *rand.Rand) error {
	const most = 300
	name, err := NewestJournal(filepath.Join(data, "troupe"))
	if err != nil {
		return err
	}
	content, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	end := len(bytes.TrimRight(content, "\x00")) // the file is preallocated with zeros
	return os.Truncate(name, int64(max(end-1-rnd.IntN(most), 0)))
}

// NewestJournal returns the WAL's most recently written journal file. The WAL is in the directory log or, once
// replaced, in log.2 and so on; segments have their own subdirectories.
func NewestJournal(dir string) (name string, err error) {
	var newest time.Time
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() && path != dir && !strings.HasPrefix(strings.TrimPrefix(path, dir), "/log") {
			return cmp.Or(err, fs.SkipDir)
		}
		if filepath.Ext(path) != ".log" || d.IsDir() {
			return nil
		}
		info, err := d.Info()
		if err == nil && info.ModTime().After(newest) {
			name, newest = path, info.ModTime()
		}
		return err
	})
	if err == nil && name == "" {
		err = fmt.Errorf("no journal of a log in %s", dir)
	}
	return name, err
}

// FlipBit flips one bit in a file of the log or of a checkpoint.
func FlipBit(data string, rnd *rand.Rand) error {
	var files []string
	err := filepath.WalkDir(filepath.Join(data, "troupe"), func(path string, d fs.DirEntry, err error) error {
		if ext := filepath.Ext(path); err == nil && d.Type().IsRegular() && (ext == ".log" || ext == ".ldb") {
			files = append(files, path)
		}
		return err
	})
	if err == nil && len(files) == 0 {
		err = fmt.Errorf("no files in %s", data)
	}
	if err != nil {
		return err
	}
	f, err := os.OpenFile(files[rnd.IntN(len(files))], os.O_RDWR, 0)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err != nil || info.Size() == 0 {
		return errors.Join(err, f.Close())
	}
	at, one := rnd.Int64N(info.Size()), make([]byte, 1)
	if _, err = f.ReadAt(one, at); err == nil {
		one[0] ^= 1 << rnd.IntN(8)
		_, err = f.WriteAt(one, at)
	}
	return errors.Join(err, f.Close())
}

package metadata

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
)

// DirName is Troupe's subdirectory of dataDir and dataLogDir.
const DirName = "troupe"

// Files lists the checksummed metadata files.
var Files = slices.Concat([]File{MembershipFile}, RequiredFiles, advisoryFiles)

// RequiredFiles are the files without which no server can use its data. A self-managed server also needs MembershipFile.
var RequiredFiles = []File{migrationFile, RestoreRecordFile, PendingMoveFile}

// advisoryFiles only guard against an operator's mistake, or keep a warning. A server is correct without them, so their
// damage must not take it out of service: a damaged one reads as missing.
var advisoryFiles = []File{QuorumRulesFile, unreachableFile, retiredClustersFile, lostWritesFile, baselineFile}

// RemoveDamagedAdvisoryFiles removes the advisory files that are damaged, and returns their names.
func RemoveDamagedAdvisoryFiles(dataDir string, files durable.FileSystem) (removed []string, err error) {
	h := DirOf(dataDir, files)
	for _, f := range advisoryFiles {
		if _, err := f.Read(h); !errors.Is(err, diskerr.ErrDamaged) {
			continue // any other error is reported by the file's reader
		}
		if err := h.files.RemoveAll(filepath.Join(h.data, f.Name)); err != nil {
			return removed, err
		}
		removed = append(removed, f.Name)
	}
	return removed, nil
}

// readAdvisory is like Read, but returns "" for a damaged file.
func (f File) readAdvisory(h Dir) (string, error) {
	text, err := f.Read(h)
	if errors.Is(err, diskerr.ErrDamaged) {
		return "", nil
	}
	return text, err
}

// RepairTimesFile has the times of the automatic repairs, one Unix time per line. Releases up to commit a337e7b8 ignore it.
var RepairTimesFile = File{Name: "repairs", description: "the times of automatic repairs"}

// Verify returns the error of the first file that can't be read. A missing file is no error.
func Verify(h Dir, files []File) error {
	for _, f := range files {
		if _, err := f.Read(h); err != nil {
			return err
		}
	}
	return nil
}

// File is a small text file in dataDir/troupe. Its first line has the format version, and its last line a checksum
// of all lines before it.
type File struct {
	Name        string
	description string // description of its content, for errors
}

// Dir is the directory of the metadata files, dataDir/troupe.
type Dir struct {
	data  string
	files durable.FileSystem
}

// DirOf returns the metadata directory of dataDir. If files is nil, it uses the operating system's file system.
func DirOf(dataDir string, files durable.FileSystem) Dir {
	return Dir{filepath.Join(dataDir, DirName), durable.OrOS(files)}
}

func (f File) headerLine() string { return "troupe " + f.Name + " " }

// TempName returns the name under which the file is written before it is renamed.
func (f File) TempName() string { return f.Name + ".tmp" }

// Read verifies the file, and returns its content without the header and the checksum. It returns "" if the file does
// not exist.
func (f File) Read(h Dir) (string, error) {
	b, err := h.files.ReadFile(filepath.Join(h.data, f.Name))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", diskerr.WrapRead(h.data, err)
	}
	end := bytes.LastIndexByte(bytes.TrimSuffix(b, []byte("\n")), '\n') + 1
	text, known := bytes.CutPrefix(b[:end], []byte(f.headerLine()+"1\n"))
	switch {
	case IsLaterVersion(b, f.headerLine()):
		return "", diskerr.NewerFormat(h.data, fmt.Sprintf("file %s is of a later version", f.Name))
	case !known || string(b[end:]) != checksumText(b[:end]):
		return "", diskerr.NewDamageError(h.data, diskerr.Corruptf("file %s does not match its checksum", f.Name))
	}
	return string(text), nil
}

// IsLaterVersion reports whether a later release has written a metadata file: its first line is the given header
// followed by a version above 1. It returns false if the checksum matches with version 1, because the version number is
// then merely corrupt.
func IsLaterVersion(b []byte, head string) bool {
	line, rest, complete := bytes.Cut(b, []byte("\n"))
	digits, ok := strings.CutPrefix(string(line), head)
	if version, err := strconv.ParseUint(digits, 10, 32); !complete || !ok || err != nil || version <= 1 {
		return false
	}
	b = append([]byte(head+"1\n"), rest...)
	end := bytes.LastIndexByte(b[:len(b)-1], '\n') + 1
	return string(b[end:]) != checksumText(b[:end])
}

func checksumText(b []byte) string {
	return fmt.Sprintf("crc32c %08x\n", crc32.Checksum(b, ldb.Castagnoli))
}

func (f File) write(h Dir, text string) error {
	b := []byte(f.headerLine() + "1\n" + text)
	temp := filepath.Join(h.data, f.TempName())
	err := h.files.WriteFile(temp, append(b, checksumText(b)...))
	if err == nil {
		err = h.files.RenameFile(temp, filepath.Join(h.data, f.Name))
	}
	if err == nil {
		err = h.files.SyncDir(h.data)
	}
	if err != nil {
		return fmt.Errorf("cannot store %s: %w", f.description, err)
	}
	return nil
}

// PendingMoveFile records which replaced data are to be moved aside, and to where. Releases up to commit 2588b20 ignore it.
var PendingMoveFile = File{Name: "aside", description: "which data to move aside"}

// Package diskerr builds the operator-facing errors of persistence and its subpackages. Other packages match them with
// the sentinel errors in package persistence.
package diskerr

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	ldberrors "github.com/syndtr/goleveldb/leveldb/errors"
	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/durable"
)

// Package persistence exports and documents these errors.
var (
	ErrInUse                   = errors.New("in use by another process")
	ErrDamaged                 = errors.New("damaged")
	ErrUnmounted               = errors.New("not mounted")
	ErrNewerFormat             = errors.New("newer format")
	ErrDiskFull                = errors.New("disk full")
	ErrWriteFailed             = errors.New("storage is stopped after a failed disk write")
	ErrLogTrimmed              = errors.New("trimmed")
	ErrUnimportedZooKeeperData = errors.New("the directory contains Apache ZooKeeper data that has not been imported")
	ErrClosed                  = errors.New("closed")
)

// operatorError is an error worded for operators. It has a full message, the sentinel errors that it matches, and the
// underlying cause.
type operatorError struct {
	text  string
	kinds []error
	cause error
}

func (e *operatorError) Error() string { return e.text }

func (e *operatorError) Unwrap() []error {
	if e.cause == nil {
		return e.kinds
	}
	return append([]error{e.cause}, e.kinds...)
}

// InUse returns an ErrInUse for dir.
func InUse(dir string, cause error) error {
	return &operatorError{fmt.Sprintf("data directory %s is in use by another process: "+
		"stop that process, or give this server a directory of its own", dir), []error{ErrInUse}, cause}
}

// DamageError is an ErrDamaged that names the damaged directory.
type DamageError struct {
	Dir   string
	Cause error
}

// Description returns the error's text without the remedy.
func (e *DamageError) Description() string {
	return fmt.Sprintf("data directory %s is damaged: %v", e.Dir, e.Cause)
}

func (e *DamageError) Error() string {
	return e.Description() + "; run 'troupe repair' with this server's zoo.cfg. " + UseBackupAdvice
}

func (e *DamageError) Unwrap() []error { return []error{e.Cause, ErrDamaged} }

// UseBackupAdvice is appended to damage errors: copying a running server's files is the most common cause other than a
// faulty disk.
const UseBackupAdvice = "If these files were copied from a running server, use 'troupe backup' instead"

// NewDamageError returns an ErrDamaged for dir.
func NewDamageError(dir string, cause error) error { return &DamageError{dir, cause} }

// NewerFormat returns an ErrNewerFormat for a directory.
func NewerFormat(dir, foundFormat string) error {
	return &operatorError{fmt.Sprintf("data directory %s was written by a newer version (%s): "+
		"run that version, or a later one", dir, foundFormat), []error{ErrNewerFormat}, nil}
}

// WriteFailed returns an ErrWriteFailed for dir. It also matches ErrDiskFull if cause is a full disk, and ErrDamaged if
// cause is corruption.
func WriteFailed(dir string, cause error) error {
	if IsDiskFull(cause) {
		return &operatorError{fmt.Sprintf("no space is left for %s: free some and start again; "+
			"nothing acknowledged is lost: %v", dir, cause), []error{ErrWriteFailed, ErrDiskFull}, cause}
	}
	if IsCorrupted(cause) { // LevelDB stops writing when a compaction finds corruption
		return &operatorError{NewDamageError(dir, cause).Error(), []error{ErrWriteFailed}, NewDamageError(dir, cause)}
	}
	return &operatorError{fmt.Sprintf("writing to %s failed, so all writes are stopped until it is reopened; "+
		"check the disk: %v", dir, cause), []error{ErrWriteFailed}, cause}
}

// WrapOpen classifies an error from opening dir as one of this package's sentinel errors.
func WrapOpen(dir string, err error) error {
	switch {
	case errors.Is(err, ErrWriteFailed):
		return err
	case errors.Is(err, syscall.EAGAIN), durable.IsLockConflict(err), errors.Is(err, storage.ErrLocked):
		return InUse(dir, err)
	case IsDiskFull(err):
		return WriteFailed(dir, err)
	case IsCorrupted(err):
		return NewDamageError(dir, err)
	}
	return fmt.Errorf("cannot open data directory %s: %w", dir, err)
}

// WrapRead classifies an error from reading dir as one of this package's sentinel errors. A file that vanishes
// under an open database counts as damage.
func WrapRead(dir string, err error) error {
	if IsCorrupted(err) || errors.Is(err, os.ErrNotExist) {
		return NewDamageError(dir, err)
	}
	return fmt.Errorf("cannot read data directory %s: %w", dir, err)
}

// IsDiskFull reports whether err is ENOSPC or EDQUOT: the disk is full, or a quota is exceeded.
func IsDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// IsCorrupted reports whether err indicates corrupt data: ErrCorrupt, a read that failed with EIO, or one of LevelDB's
// two corruption types, which errors.Is does not match.
func IsCorrupted(err error) bool {
	var database *ldberrors.ErrCorrupted
	var files *storage.ErrCorrupted
	if read, ok := errors.AsType[*os.PathError](err); ok && read.Op == "read" && errors.Is(read.Err, syscall.EIO) {
		return true
	}
	return errors.As(err, &database) || errors.As(err, &files) || errors.Is(err, ErrCorrupt)
}

// ErrCorrupt is wrapped by every corruption error that this package's own checks detect.
var ErrCorrupt = errors.New("corrupt data")

// Corruptf returns an ErrCorrupt with a formatted message.
func Corruptf(format string, args ...any) error {
	return &operatorError{fmt.Sprintf(format, args...), []error{ErrCorrupt}, nil}
}

// New returns an error with the given message, for which errors.Is matches each of the given sentinel errors.
func New(text string, kinds ...error) error { return &operatorError{text, kinds, nil} }

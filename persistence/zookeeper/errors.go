package zookeeper

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"troupe/wire"
)

// ErrCannotImport is wrapped by every error about Apache ZooKeeper's data. Nothing was imported, and the files are
// unchanged.
var ErrCannotImport = errors.New("the data of Apache ZooKeeper cannot be imported")

// FileError is an error in one of Apache ZooKeeper's files, with its location and remedy.
type FileError struct {
	File    string // the file or directory
	Offset  int64  // offset in the file, or in its uncompressed content; -1 if unknown
	Problem string // what is wrong
	Remedy  string // what the operator can do
	cause   error
}

func (e *FileError) Error() string {
	at := ""
	if e.Offset >= 0 {
		at = fmt.Sprintf(", offset %d", e.Offset)
	}
	return fmt.Sprintf("%s%s: %s: %s; nothing was changed", e.File, at, e.Problem, e.Remedy)
}

// ErrOutOfMemory means that a snapshot's data do not fit into the memory limit.
var ErrOutOfMemory = errors.New("the data does not fit in memory")

// Unwrap returns ErrCannotImport, and the cause if there is one.
func (e *FileError) Unwrap() []error {
	if e.cause == nil {
		return []error{ErrCannotImport}
	}
	return []error{ErrCannotImport, e.cause}
}

// otherCopies is the advice in error messages on how to replace a damaged ZooKeeper file from a backup or another
// server.
const otherCopies = "restore the file from a backup; or, in an ensemble, move version-2 of this server away, " +
	"so that it copies the data from its peers"

func errDamage(file string, offset int64, what string, last wire.Zxid) error {
	return &FileError{File: file, Offset: offset, Problem: what, Remedy: otherCopies + "; or, to discard all transactions after " +
		last.String() + ", make a copy of version-2, cut the file there (truncate -s " + fmt.Sprint(offset) +
		") and remove the logs that begin later"}
}

// errBeginning reports that the first logs are missing, and that no snapshot covers them.
func errBeginning(file, why string) error {
	return &FileError{File: file, Offset: -1, Problem: "there is no snapshot, and logs before this one are missing: " + why,
		Remedy: "restore a snapshot, or all logs from the first on; or set dataDir to the directory in which the old server had its snapshots"}
}

func errGap(before, file string, last, next wire.Zxid) error {
	return &FileError{File: file, Offset: -1,
		Problem: fmt.Sprintf("the log continues with transaction %v, but the one before, in %s, is %v: the transactions between them are missing",
			next, before, last),
		Remedy: "put the missing log." + fmt.Sprintf("%x", uint64(last)+1) + " back, which may lie in another dataLogDir; or, in an ensemble, " +
			"move version-2 of this server away, so that it copies the data from its peers"}
}

// ErrChanged means that a server has written to the files while they were being read.
var ErrChanged = errors.New("the file changed while it was being read")

func errChanged(file string) error {
	return &FileError{File: file, Offset: -1, Problem: ErrChanged.Error(), cause: ErrChanged,
		Remedy: "Apache ZooKeeper is still running on this data: stop it, and start this server again"}
}

// readError returns the error for a file or directory that cannot be read.
func readError(file string, err error) error {
	remedy := "check the disk"
	switch {
	case errors.Is(err, fs.ErrPermission):
		remedy = "run this server as the user that ZooKeeper ran as, or give its user read permission"
	case errors.Is(err, ErrOutOfMemory):
		remedy = "give the process or the container more memory"
	case errors.Is(err, syscall.ENOTDIR):
		remedy = "this should be a directory"
	}
	why := err
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		why = p.Err // drop the path from the message, since the FileError already names the file
	}
	return &FileError{File: file, Offset: -1, Problem: "cannot be read: " + why.Error(), Remedy: remedy, cause: err}
}

package persistence

import (
	"errors"

	"troupe/persistence/internal/diskerr"
)

// Callers match the errors of this package and its subpackages with errors.Is.
// The returned errors also name the directory and the remedy.
var (
	// ErrInUse: another process, or another open handle, holds the directory.
	ErrInUse = diskerr.ErrInUse
	// ErrDamaged: acknowledged data is missing or unreadable. Nothing is served.
	ErrDamaged = diskerr.ErrDamaged
	// ErrUnmounted: dataDir or dataLogDir lacks all of its data. It is an ErrDamaged, too.
	ErrUnmounted = diskerr.ErrUnmounted
	// ErrNewerFormat: written by a later version of Troupe.
	ErrNewerFormat = diskerr.ErrNewerFormat
	// ErrFull: no space is left, or a quota of the file system is spent.
	ErrFull = diskerr.ErrFull
	// ErrWriteFailed: a write failed, so nothing more is written until the database is reopened.
	ErrWriteFailed = diskerr.ErrWriteFailed
	// ErrTrimmed: the records asked for were trimmed away.
	ErrTrimmed = diskerr.ErrTrimmed
	// ErrZooKeeperData: the directory holds Apache ZooKeeper's data and none of Troupe's.
	ErrZooKeeperData = diskerr.ErrZooKeeperData
	// ErrClosed: used after Close.
	ErrClosed = diskerr.ErrClosed
)

// RestoreAdvice ends the message of an ErrDamaged.
const RestoreAdvice = diskerr.RestoreAdvice

// DamageFinding returns what an ErrDamaged says is damaged, without the remedy. It returns "" for an error that names no
// damaged directory.
func DamageFinding(err error) string {
	if d, ok := errors.AsType[*diskerr.DamageError](err); ok {
		return d.Description()
	}
	return ""
}

package state

import (
	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// DiskWarningKey is the key in Warnings for the warning about this server's own disk.
const DiskWarningKey = wire.Nobody

// DiskFault returns why this server could not vote after a restart, or peermsg.DiskOK.
func (s *Server) DiskFault() peermsg.DiskFault { return peermsg.DiskFault(s.diskFault.Load()) }

// SetDiskFault sets the result of DiskFault.
func (s *Server) SetDiskFault(f peermsg.DiskFault) { s.diskFault.Store(uint32(f)) }

// MetadataError returns why a metadata file in dataDir is out of date, or nil.
func (s *Server) MetadataError() error {
	if err := s.metadataError.Load(); err != nil {
		return *err
	}
	return nil
}

// SetMetadataError sets the result of MetadataError.
func (s *Server) SetMetadataError(err error) { s.metadataError.Store(&err) }

// DirErrors says why the server cannot write to dataDir and to a separate dataLogDir; nil where it can.
type DirErrors struct{ Data, Log error }

// DirErrors asks the disk watcher, which may wait a few seconds for a disk. An actor must not call it.
func (s *Server) DirErrors() DirErrors {
	if check := s.dirCheck.Load(); check != nil {
		return (*check)()
	}
	return DirErrors{}
}

// SetDirCheck sets the function that answers DirErrors.
func (s *Server) SetDirCheck(check func() DirErrors) { s.dirCheck.Store(&check) }

// EnsembleFaults returns the faults in the leader's last report. The caller must not change them.
func (s *Server) EnsembleFaults() peermsg.Faults {
	if all := s.ensembleFaults.Load(); all != nil {
		return *all
	}
	return peermsg.Faults{}
}

// SetEnsembleFaults sets the result of EnsembleFaults.
func (s *Server) SetEnsembleFaults(all peermsg.Faults) { s.ensembleFaults.Store(&all) }

// SetStuck reports a stuck actor; the zero Reason says that there is none. If the server is unavailable, it has no role
// meanwhile, whatever its actors have last reported.
func (s *Server) SetStuck(why health.Reason, unavailable bool) {
	if unavailable {
		s.stuck.Store(&why)
		return
	}
	s.stuck.Store(nil)
	s.Warnings.Set(stuckKey, why)
}

// SetRootACLPending sets why only in-process clients are admitted; the zero Reason admits all. Meanwhile the server has no role.
func (s *Server) SetRootACLPending(why health.Reason) {
	s.rootACLPending.Store(why.Text != "")
	s.Warnings.Set(rootACLKey, why)
}

// RootACLPending reports whether the server admits only in-process clients.
func (s *Server) RootACLPending() bool { return s.rootACLPending.Load() }

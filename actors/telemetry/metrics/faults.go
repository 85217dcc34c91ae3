package metrics

import (
	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// DiskWarningKey is the key in PeerWarnings for the warning about this server's own disk.
const DiskWarningKey = wire.Nobody

// Fault returns why this server could not vote after a restart, or peermsg.DiskOK.
func (d *Disk) Fault() peermsg.DiskFault { return peermsg.DiskFault(d.fault.Load()) }

// SetFault sets the result of Fault.
func (d *Disk) SetFault(f peermsg.DiskFault) { d.fault.Store(uint32(f)) }

// EnsembleFaults returns the faults in the leader's last report. The caller must not change them.
func (r *Registry) EnsembleFaults() peermsg.Faults {
	if all := r.ensembleFaults.Load(); all != nil {
		return *all
	}
	return peermsg.Faults{}
}

// SetEnsembleFaults sets the result of EnsembleFaults.
func (r *Registry) SetEnsembleFaults(all peermsg.Faults) { r.ensembleFaults.Store(&all) }

// SetStuck reports a stuck actor; the zero Reason says that there is none. If the server is unavailable, it has no role
// meanwhile, whatever its actors have last reported.
func (r *Registry) SetStuck(why health.Reason, unavailable bool) {
	if unavailable {
		r.stuck.Store(&why)
		return
	}
	r.stuck.Store(nil)
	r.PeerWarnings.Set(stuckKey, why)
}

// SetRootACLPending sets why only in-process clients are admitted; the zero Reason admits all. Meanwhile the server has no role.
func (r *Registry) SetRootACLPending(why health.Reason) {
	r.rootACLPending.Store(why.Text != "")
	r.PeerWarnings.Set(rootACLKey, why)
}

// RootACLPending reports whether the server admits only in-process clients.
func (r *Registry) RootACLPending() bool { return r.rootACLPending.Load() }

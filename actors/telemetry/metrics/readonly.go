package metrics

import "time"

// RoleReadOnly is the role of a server that has no leader and serves only reads.
const RoleReadOnly = "read-only"

// SetReadOnly sets the role RoleReadOnly until the next SetRole. Unlike SetRole, it leaves the election timer running.
func (r *Registry) SetReadOnly() {
	r.roleState.Store(&roleState{role: RoleReadOnly, since: time.Now(), reason: r.UnavailableReason()})
}

package health

import (
	"fmt"

	"troupe/wire"
)

// AddTrustingServers warns about the servers whose configuration has trustEmptyServers.
func (r *Report) AddTrustingServers(ids []wire.ServerID) {
	for _, id := range ids {
		r.Warnings = append(r.Warnings, fmt.Sprintf("server %d has trustEmptyServers=true, so a lost disk can cost acknowledged writes: "+
			"remove the setting once the ensemble serves", id))
	}
}

package localensemble

import (
	"context"
	"fmt"
	"slices"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/state"
	"troupe/wire/client"
)

const firstWriteTimeout = 5 * time.Second

func (m member) hasData() bool {
	return datadir.HasDatabases(config.Config{DataDir: m.dataDir()}.StateDir())
}

// persistClusterVersion opens and closes a session once all servers of a new ensemble serve. Only a write stores the cluster
// version that the leader has chosen, and the next leader cannot choose the latest while a member is down. So without that write,
// killing the leader first would leave the ensemble below it. An existing ensemble gets no write, which could finalize an upgrade.
func (e *ensemble) persistClusterVersion(ctx context.Context, roles []state.Role) {
	leader := slices.Index(roles, state.RoleLeader)
	if !e.needsFirstWrite || leader < 0 || slices.Contains(roles, state.RoleNone) {
		return
	}
	e.needsFirstWrite = false
	limited, cancel := context.WithTimeout(ctx, firstWriteTimeout)
	defer cancel()
	conn, err := client.Dial(limited, client.Options{Servers: []string{e.children[leader].addr()}, SessionTimeout: firstWriteTimeout})
	if err == nil {
		err = conn.Close(limited)
	}
	if err != nil && ctx.Err() == nil {
		fmt.Fprintln(e.o.Stderr, "warning: a first session with the new ensemble has failed:", err)
	}
}

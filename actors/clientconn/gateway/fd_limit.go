package gateway

import (
	"math"
	"syscall"

	"troupe/actors/config"
)

// MaxClientSockets returns how many client connections the process's file descriptor limit allows, after a reserve for
// storage, peers and the admin server. It returns 0 if there is no limit.
func MaxClientSockets(cfg *config.Config) int {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil || limit.Cur > math.MaxInt32 {
		return 0
	}
	return clientSockets(int(limit.Cur), cfg.Secure.Port != 0 || cfg.Secure.Unified)
}

func clientSockets(descriptors int, clientTLS bool) int {
	const storage = 192 // LevelDB's table caches, WAL segments, snapshots in transit, logs, listeners and peers
	// Also reserve descriptors for admin connections and for pending TLS handshakes, up to about 1024 for each.
	maxRest := 1024
	if clientTLS {
		maxRest *= 2
	}
	return descriptors - min(descriptors/2, storage+min(descriptors/8, maxRest))
}

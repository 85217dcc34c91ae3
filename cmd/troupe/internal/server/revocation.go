package server

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"
)

const (
	// recheckEvery is how often the certificates of open connections are looked up. Most lookups end in a cache.
	recheckEvery = 10 * time.Second
	// recheckTimeout limits one round of lookups. A download that takes longer serves the next round.
	recheckTimeout = 5 * time.Second
)

// disconnectRevoked ends the access that was taken away, and returns the lines that say so. It keeps them for 'troupe reload',
// behind the given changes and those of the CAs. Any goroutine may call it.
func (r *reloader) disconnectRevoked(changes []string) []string {
	r.disconnecting.Lock()
	defer r.disconnecting.Unlock()
	r.storeReloadsHandled.Store(r.serverInfo.Config.LoadedCertificates().Reloads())
	r.logCAChanges()
	byUser := r.server.DisconnectRevoked()
	for _, user := range slices.Sorted(maps.Keys(byUser)) {
		noun := "connections"
		if byUser[user] == 1 {
			noun = "connection"
		}
		changes = append(changes, fmt.Sprintf("closed %d %s of %q", byUser[user], noun, user))
	}
	r.reports.addChanges(changes)
	return changes
}

// followStores ends the connections that a reload of the key stores and trust stores has revoked, whatever has caused it.
func (r *reloader) followStores() {
	if r.serverInfo.Config.LoadedCertificates().Reloads() != r.storeReloadsHandled.Load() {
		r.disconnectWithdrawn()
	}
}

// recheckCertificates ends the connections whose certificates a CRL or an OCSP responder has revoked.
func (r *reloader) recheckCertificates(refetch bool) {
	ctx, cancel := context.WithTimeout(context.Background(), recheckTimeout)
	defer cancel()
	if r.server.RecheckCertificates(ctx, refetch) {
		r.disconnectWithdrawn()
	}
}

// keepRechecking calls recheckCertificates until over is closed.
func (r *reloader) keepRechecking(over <-chan struct{}) {
	for {
		select {
		case <-over:
			return
		case <-time.After(recheckEvery):
			r.recheckCertificates(false)
		}
	}
}

func (r *reloader) disconnectWithdrawn() {
	if closed := r.disconnectRevoked(nil); len(closed) > 0 {
		r.log.Info().Str("code", "certificates_withdrawn").Strs("changes", closed).
			Msg("closed the connections whose certificates were revoked, or whose CAs were removed")
	}
}

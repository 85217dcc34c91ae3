package backup

import (
	"crypto/tls"
	"slices"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
)

// UseIdentity sets the callbacks with which a backup authenticates to the servers, given the first zoo.cfg.
func (o *Options) UseIdentity(cfg *config.Config, id *remote.Identity) {
	own := func(of *config.Config) bool { return of == cfg || slices.Contains(o.OtherServers, of) }
	o.KerberosHeader = func(of *config.Config, server string) (string, error) {
		return target.TicketHeader(of, own(of), server)
	}
	o.TLS = func(of *config.Config, host string) (*tls.Config, error) {
		return target.UserTLS(id, of, own(of), host), nil
	}
}

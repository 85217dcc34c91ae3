package servercmd

import (
	"io"

	"troupe/actors/admin/access"
	"troupe/actors/config"
	"troupe/actors/ensemble/logreplay"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

// checkAdminAccess warns of the ways around the client port's rules that the admin server leaves open.
func (r *checkReport) checkAdminAccess(cfg *config.Config, data logreplay.VerifyResult) {
	if cfg.AdminPortSkipsCertificates() {
		output.Warnf(r.errs, "clients need a certificate, but other machines reach the admin server without one: "+
			"set admin.forceHttps=true and admin.needClientAuth=true, or set admin.serverAddress=127.0.0.1")
	}
	if data.ACLs != nil {
		warnIfRootIsClaimable(cfg, data.ACLs, r.errs)
	} else if len(data.NotVerified) > 0 && cfg.ExposesAdminPort() && !cfg.Admin.SuperUsersOnly {
		r.NotVerified = append(r.NotVerified, "whether any client can claim the root znode, and so export hidden znodes through the admin server")
	}
}

func warnIfRootIsClaimable(cfg *config.Config, acls *logreplay.ACLSummary, errs io.Writer) {
	rules := access.Rules{SuperUsersOnly: cfg.Admin.SuperUsersOnly, SkipACL: cfg.SkipACL, RootACL: acls.Root, HasPrivateZnodes: acls.HasPrivateZnodes}
	if cfg.ExposesAdminPort() && rules.AnybodyMayClaimRoot() {
		output.Warnf(errs, "any client can claim the root znode (/) with setAcl, and then export the znodes that ACLs hide from it through the admin server: "+
			"set admin.superUsersOnly=true, take the permission a on / from world:anyone, or set admin.serverAddress=127.0.0.1")
	}
}

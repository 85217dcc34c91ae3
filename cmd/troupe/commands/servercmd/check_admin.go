package servercmd

import (
	"io"
	"slices"

	"troupe/actors/admin/access"
	"troupe/actors/admin/events"
	"troupe/actors/config"
	"troupe/actors/ensemble/logreplay"
	"troupe/cmd/troupe/cmdutil/output"
)

// admissionRelease is the first release whose admin server admits only the callers that the client port admits.
const admissionRelease = "0.11.0"

// checkAdminAccess warns of the ways around the client port's rules that the admin server leaves open, and announces whom
// an upgrade locks out.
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
	if events.WrittenBefore(cfg, admissionRelease) {
		announceAdmission(cfg, r.errs)
	}
}

func warnIfRootIsClaimable(cfg *config.Config, acls *logreplay.ACLSummary, errs io.Writer) {
	rules := access.Rules{SuperUsersOnly: cfg.Admin.SuperUsersOnly, SkipACL: cfg.SkipACL, RootACL: acls.Root, HasPrivateZnodes: acls.HasPrivateZnodes}
	if cfg.ExposesAdminPort() && rules.AnybodyMayClaimRoot() {
		output.Warnf(errs, "any client can claim the root znode (/) with setAcl, and then export the znodes that ACLs hide from it through the admin server: "+
			"set admin.superUsersOnly=true, take the permission a on / from world:anyone, or set admin.serverAddress=127.0.0.1")
	}
}

func announceAdmission(cfg *config.Config, errs io.Writer) {
	switch key, schemes := cfg.KeyRequiringAuth(), cfg.Secure.Login.Required; {
	case key == "":
	case cfg.Admin.Enabled:
		output.Warnf(errs, "because of %s, the admin server and the console now give only the public endpoints, without znode names, "+
			"to a caller whom the client port would refuse, such as a digest user or a certificate where SASL is required, or a password "+
			"without a required certificate. Administrators and the certificates of admin.needClientAuth keep their rights: "+
			"see 'troupe help access-control'", key)
	case len(schemes) > 0 && !slices.Contains(schemes, "ip"): // the local socket remains, which asks for no certificate
		output.Warnf(errs, "because of %s, a command such as 'troupe reload --auth' is now refused if the client port would refuse "+
			"its credentials, such as those of a digest user where SASL is required. Administrators keep their rights, "+
			"and so do root and the server's user if they pass no credentials: see 'troupe help access-control'", key)
	}
	if cfg.Secure.ClientNames && cfg.Secure.ReverseLookup {
		output.Warnf(errs, "a client certificate that matches only the reverse DNS name of the client's address is now refused, "+
			"unless that name resolves back to the address")
	}
}

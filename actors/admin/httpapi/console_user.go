package httpapi

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"troupe/actors/admin/access"
	"troupe/wire"
)

// noLogin is the id of the login of a browser that has none.
const noLogin = "none"

// consoleUser says whose rights a browser's requests have, and what the page should offer.
type consoleUser struct {
	LoginID string  `json:"id"`
	User    *string `json:"user"` // of the login, or else of the certificate
	// Identity tells users of the same name apart, such as those of two schemes or passwords. It outlives a restart.
	Identity        string `json:"identity,omitempty"`
	ExpiresInMillis *int64 `json:"expires_in_ms,omitempty"` // nil without a login
	Certificate     string `json:"certificate,omitempty"`   // if its rights add to those of a login
	// MissingSchemes are the required schemes, if the user has none of them, and so can open no client session.
	MissingSchemes []string `json:"missing_schemes,omitempty"`

	IsRequired       bool   `json:"required,omitempty"`
	SuperUsersOnly   bool   `json:"super_users_only,omitempty"`
	IsBrowsingOff    bool   `json:"browsing_off,omitempty"`
	IsUnknownHost    bool   `json:"unknown_host,omitempty"`
	AcceptsTickets   bool   `json:"tickets,omitempty"`
	FirstUserCommand string `json:"first_user_command,omitempty"`
}

// serveCurrentUser does not ask the tree, because every page waits for it.
func (s *consoleService) serveCurrentUser(w http.ResponseWriter, r *http.Request) {
	c, rules := s.auth.connectionIdentity(r), s.accessRules(unavailableTree(), "") // without a login, the root ACL cannot matter
	u := consoleUser{LoginID: noLogin, IsRequired: rules.AuthRequiredByKey != "", SuperUsersOnly: rules.SuperUsersOnly,
		IsBrowsingOff: s.disabledBy(access.RightReadZnode) != "", IsUnknownHost: !c.Authenticated && s.origins.maybeRebound(r),
		AcceptsTickets: s.auth.kerberos() != nil, FirstUserCommand: firstUserCommand(s.o.Info.Config.WithCurrentCredentials())}
	if l := s.auth.logins.lookup(r); l != nil {
		u.LoginID = l.id
		u.User = &l.user
		u.ExpiresInMillis = new(l.expiresAt().Sub(s.auth.logins.now()).Milliseconds())
		u.Certificate = strings.Join(callerNames(access.Caller{IDs: withScheme(c.IDs, "x509")}), ", ")
	} else if c.Authenticated && rules.AdmissionRefusal(c) == "" {
		u.User = new(strings.Join(callerNames(c), ", "))
	}
	if u.User != nil {
		u.Identity = fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", withScheme(c.IDs, "digest", "sasl", "x509"))))
		u.MissingSchemes = s.missingSchemes(c)
	}
	replyJSON(w, http.StatusOK, replyFields(u))
}

// missingSchemes returns the schemes of which a caller lacks one for a client session. Even an administrator needs it.
func (s *backend) missingSchemes(c access.Caller) []string {
	if required := s.o.Info.Config.Secure.Login.Required; len(withScheme(c.IDs, required...)) == 0 {
		return required
	}
	return nil
}

func withScheme(ids []wire.ID, schemes ...string) []wire.ID {
	return slices.DeleteFunc(slices.Clone(ids), func(id wire.ID) bool { return !slices.Contains(schemes, id.Scheme) })
}

// isForOtherLogin reports whether a page shows another login than the one that its request has, as after a login in
// another tab. Such a request must neither read nor write.
func (s *authService) isForOtherLogin(r *http.Request) bool {
	shown := r.Header.Get(loginHeader)
	if shown == "" {
		return false
	}
	if l := s.logins.lookup(r); l != nil {
		return shown != l.id
	}
	return shown != noLogin
}

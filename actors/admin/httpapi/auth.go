package httpapi

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"troupe/actors/admin/access"
	"troupe/actors/admin/adminapi"
	"troupe/actors/admin/httpapi/challenge"
	"troupe/actors/admin/httpapi/local"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/security/authn"
	"troupe/actors/security/sasl"
	"troupe/actors/security/sasl/kerberos"
	"troupe/actors/security/tlsserver"
	"troupe/wire"
)

// authService authenticates and authorizes the callers of admin endpoints.
type authService struct {
	*backend
	origins            *originPolicy
	logins             *loginSessions
	clientCertVerifier *tlsserver.AdminTLS      // verifies client certificates; nil without HTTPS
	kerberos           func() *kerberos.Service // returns nil without Kerberos
}

func newAuthService(b *backend, origins *originPolicy) *authService {
	s := &authService{backend: b, origins: origins, logins: newLogins()}
	s.logins.credentials = b.o.Info.Config.WithCurrentCredentials
	s.kerberos = config.MemoizePerCredentials(b.o.Info.Config,
		func(c *config.Config) *kerberos.Service { return openKerberos(c, b.o.Log) })
	s.kerberos() // so that no request has to open the keytab
	return s
}

// authenticateCaller sets a query's caller, or returns why the caller's credentials are refused.
func (s *authService) authenticateCaller(q *commandRequest) (status int, why string) {
	if q.tree == nil { // the command has not fetched the tree's statistics, which contain the root ACL
		q.tree, _ = s.tree.describe()
	}
	if q.tree == nil {
		q.tree = unavailableTree()
		q.lacksRootACL = true
	}
	return s.identify(q)
}

// unavailableTree stands for the tree of an unavailable server, on which only a super user has permissions.
func unavailableTree() *responder.TreeStats { return &responder.TreeStats{RootACL: []wire.ACL{{}}} }

// authorize authenticates the caller, and checks the right that the command requires.
func (s *authService) authorize(q *commandRequest) (status int, why string) {
	defer func() {
		if status == http.StatusUnauthorized || status == http.StatusForbidden {
			schemes := s.o.Info.Config.WithCurrentCredentials().SuperUserSchemes()
			q.out.Header().Set(adminapi.SuperUserHeader, strings.Join(schemes, " "))
		}
	}()
	if q.requiredRight == access.RightReadAll {
		q.out.Header().Set(challenge.NonceHeader, challenge.NewNonce())
	}
	status, why = s.authenticateCaller(q)
	if why != "" {
		if status == http.StatusUnauthorized {
			s.sendNegotiateChallenge(q.out)
		}
		return status, why
	}
	rules := s.accessRules(q.tree, q.resetWord)
	if hasOtherWay(q.Request) && !s.o.Info.Config.Admin.SuperUsersOnlyIsSet {
		rules.SuperUsersOnly = false
	}
	if why := rules.DenialReason(q.caller, q.requiredRight); why != "" {
		return http.StatusForbidden, why
	}
	if rules.RequiresReadAccessToAll(q.caller, q.requiredRight) {
		if all, err := s.o.CanReadAll(q.caller.IDs, treeTimeout); err != nil {
			return http.StatusServiceUnavailable, err.Error()
		} else if !all {
			return http.StatusForbidden, "Not authorized: ACLs hide part of the data from this user, so authenticate as " + rules.SuperUser() +
				", or as a user whom the ACL of / names with all permissions"
		}
	}
	if !q.caller.Authenticated && s.origins.maybeRebound(q.Request) && !q.requiredRight.IsPublic() {
		return http.StatusForbidden, unknownHostMessage
	}
	return http.StatusOK, ""
}

// accessRules returns the access rules for the tree's current ACLs. For a command that resets statistics, resetWord is its
// equivalent four-letter word, such as srst; otherwise it is "".
func (s *backend) accessRules(d *responder.TreeStats, resetWord string) access.Rules {
	c := s.o.Info.Config
	return access.Rules{
		AuthRequiredByKey:   c.KeyRequiringAuth(),
		RequiredSchemes:     c.Secure.Login.Required,
		CertificateRequired: c.RequiresClientCertificate(),
		SuperUsersOnly:      c.Admin.SuperUsersOnly,
		SuperUserSchemes:    c.WithCurrentCredentials().SuperUserSchemes(),
		HasGrants:           c.Grants != nil,
		ProbesOnly:          c.Admin.ProbesOnly,
		SkipACL:             d.SkipACL,
		RootACL:             d.RootACL,
		HasPrivateZnodes:    d.HasPrivateZnodes,
		StatsResetIsPublic:  resetWord != "" && s.o.Info.IsWhitelisted(resetWord),
	}
}

// identify authenticates the caller: by the connection, by a console login, or by the header "Authorization: SCHEME
// CREDENTIAL". The schemes are those of the client port; ip and x509 need no credential.
func (s *authService) identify(q *commandRequest) (status int, why string) {
	if c, isAdmitted := q.Context().Value(admittedCallerKey{}).(access.Caller); isAdmitted {
		q.caller = c
		return http.StatusOK, ""
	}
	q.caller = s.connectionIdentity(q.Request)
	header := q.Header.Get("Authorization")
	scheme, credential, given := strings.Cut(header, " ")
	user, _, _ := strings.Cut(credential, ":")
	switch {
	case header == "" && (q.caller.Authenticated || q.requiredRight.IsPublic() || q.requiredRight == access.RightResetStats):
		return http.StatusOK, ""
	case header == "":
		return http.StatusUnauthorized, "Auth info is missing for the command"
	case scheme == "ip" && !given, scheme == "x509" && q.TLS != nil && q.caller.Authenticated:
		return http.StatusOK, ""
	case scheme == "digest" && credential != "" && !strings.Contains(user, " "): // a password may have blanks
		return s.authenticateDigest(q, credential)
	case scheme == "sasl":
		return s.bySASL(q, credential)
	case scheme == challenge.AuthScheme:
		return s.byResponse(q, credential)
	case strings.EqualFold(scheme, negotiateScheme):
		return s.authenticateKerberos(q, credential)
	case strings.EqualFold(scheme, "Basic"):
		if text, err := base64.StdEncoding.DecodeString(credential); err == nil {
			return s.authenticateBasic(q, string(text))
		}
	}
	return s.unauthenticated()
}

// unauthenticated counts a failed authentication, and returns status 401.
func (s *authService) unauthenticated() (status int, why string) {
	s.o.Info.Metrics.AuthFailed.Add(1)
	return http.StatusUnauthorized, "Not authenticated"
}

// connectionIdentity returns a request's identities apart from its Authorization header: address, certificate, local
// socket and console login. For a relayed request, they are all identities that the relaying member has established.
func (s *authService) connectionIdentity(r *http.Request) access.Caller {
	if c, is := relayedCaller(r); is {
		return c
	}
	c := access.Caller{IDs: []wire.ID{{Scheme: "ip", ID: callerIP(r)}}}
	if p, is := r.Context().Value(http.LocalAddrContextKey).(*local.Peer); is && p.IsServerOwner(r) {
		if !hasCredential(r) {
			return access.Caller{IDs: append(c.IDs, ownerID), Authenticated: true}
		}
		c.Channel = access.ChannelOwnerSocket
	}
	if r.TLS != nil && len(r.TLS.PeerCertificates) > 0 {
		ids, known := s.clientCertVerifier.Identities(r.Context(), *r.TLS, net.TCPAddrFromAddrPort(remoteAddress(r)))
		c.IDs, c.Authenticated = append(c.IDs, ids...), known
		if s.clientCertVerifier.RequiresCertificate() {
			c.Channel = access.ChannelAdminCertificate
		}
	}
	if l := s.logins.lookup(r); l != nil {
		c.IDs, c.Authenticated = append(c.IDs, l.ids...), true
	}
	return c
}

// ownerID is the identity of a local caller who runs as the server's OS user or as root.
var ownerID = wire.ID{Scheme: "super", ID: "owner"}

// hasCredential reports whether a request carries a credential. A credential is checked even if the local socket would
// trust the caller anyway, so that a wrong password is noticed.
func hasCredential(r *http.Request) bool {
	header := r.Header.Get("Authorization")
	return header != "" && header != "ip"
}

// authenticateDigest authenticates a caller with a digest user and password.
func (s *authService) authenticateDigest(q *commandRequest, credential string) (status int, why string) {
	ids, ok := s.authenticate("digest", credential)
	if !ok {
		return s.unauthenticated()
	}
	named, right := s.checkPrivilegedDigest(q.tree, ids)
	if named == "" && s.needsAuthentication(q) { // the user is neither the super user nor in the root ACL, so search the other ACLs
		named, _, _ = strings.Cut(credential, ":")
		known, err := s.o.IsKnownUser("/", ids, treeTimeout)
		if err != nil {
			return http.StatusServiceUnavailable, err.Error()
		}
		right = known
	}
	if named != "" {
		if status, why := s.throttleLogin(q, named, digestIdentity(ids), right); why != "" {
			return status, why
		}
	}
	q.caller.IDs, q.caller.Authenticated = append(q.caller.IDs, ids...), q.caller.Authenticated || right
	if !right {
		q.caller.UnverifiedDigest = digestIdentity(ids)
	}
	return http.StatusOK, ""
}

// needsAuthentication reports whether authorization depends on the caller being authenticated.
func (s *authService) needsAuthentication(q *commandRequest) bool {
	r := s.accessRules(q.tree, q.resetWord)
	return r.AuthRequiredByKey != "" || r.HasPrivateZnodes || q.requiredRight == access.RightResetStats && !r.StatsResetIsPublic
}

// authenticateBasic authenticates a SASL user by HTTP Basic authentication, or the digest super user if no SASL user has that name.
func (s *authService) authenticateBasic(q *commandRequest, credential string) (status int, why string) {
	c := s.o.Info.Config.WithCurrentCredentials()
	if user, _, _ := strings.Cut(credential, ":"); strings.HasPrefix(c.SuperDigest, user+":") && len(c.Secure.Login.Passwords(user)) == 0 {
		status, why = s.authenticateDigest(q, credential)
		if why == "" && q.caller.UnverifiedDigest != "" {
			return http.StatusUnauthorized, "Not authenticated"
		}
		return status, why
	}
	return s.bySASL(q, credential)
}

// bySASL authenticates a caller with the "user:password" of a SASL user in the JAAS file.
func (s *authService) bySASL(q *commandRequest, credential string) (status int, why string) {
	user, password, _ := strings.Cut(credential, ":")
	hash := sha256.Sum256([]byte(credential))
	ids, right := s.saslUser(user, password)
	if status, why := s.throttleLogin(q, user, hex.EncodeToString(hash[:]), right); why != "" {
		return status, why
	}
	if !right {
		return s.unauthenticated()
	}
	q.caller.IDs, q.caller.Authenticated = append(q.caller.IDs, ids...), true
	return http.StatusOK, ""
}

// saslUser returns the identities of a SASL user, if the password is right.
func (s *authService) saslUser(user, password string) (ids []wire.ID, right bool) {
	matches := func(want sasl.Password) bool { return subtle.ConstantTimeCompare([]byte(want), []byte(password)) == 1 }
	if !slices.ContainsFunc(s.o.Info.Config.WithCurrentCredentials().Secure.Login.Passwords(user), matches) {
		return nil, false
	}
	return s.saslIDs(user), true
}

// saslIDs returns the identities of an authenticated SASL user.
func (s *authService) saslIDs(user string) []wire.ID {
	ids := []wire.ID{{Scheme: "sasl", ID: user}}
	if slices.Contains(s.o.Info.Config.WithCurrentCredentials().Secure.Login.SuperUsers, user) {
		ids = append([]wire.ID{{Scheme: "super"}}, ids...)
	}
	return ids
}

// throttleLogin rate-limits password guessing for one user from one address. During the backoff even the correct password is
// refused, because accepting it would tell the attacker which guess was right. id identifies the attempted credential.
func (s *authService) throttleLogin(q *commandRequest, user, id string, isCorrect bool) (status int, why string) {
	from := s.logins.source(q.Request, user)
	from.user = user
	wait := s.logins.remainingDelay(from)
	switch {
	case wait > 0:
		seconds := strconv.Itoa(int(wait.Seconds()) + 1)
		q.out.Header().Set("Retry-After", seconds)
		return http.StatusTooManyRequests, "too many failed authentications from this address: try again in " + seconds + " s"
	case isCorrect:
		s.logins.setTrustedCookie(q.out, q.Request, user)
	default:
		s.o.Info.Metrics.AuthFailed.Add(1)
		if s.logins.recordFailure(from, id) { // log each wrong password only once
			s.o.Log.Warn().Str("code", "admin_auth_failed").Stringer("client", remoteAddress(q.Request).Addr()).Str("command", q.URL.Path).
				Msg("admin authentication failed: wrong password or unknown user")
		}
	}
	return http.StatusOK, ""
}

// digestIdentity returns the digest identity among a caller's identities.
func digestIdentity(ids []wire.ID) string {
	i := slices.IndexFunc(ids, func(id wire.ID) bool { return id.Scheme == "digest" })
	return ids[i].ID // the digest scheme always yields a digest identity
}

// checkPrivilegedDigest looks up the caller's digest user name in the superDigest setting and in the root ACL. It returns that
// name, or "" if neither has it, and whether the caller's password hash matches.
func (s *authService) checkPrivilegedDigest(d *responder.TreeStats, ids []wire.ID) (named string, right bool) {
	c := s.o.Info.Config.WithCurrentCredentials()
	known := []string{c.SuperDigest}
	if c.SuperDigest != "" {
		known = append(known, c.Secure.Login.OldSuperDigest)
	}
	for _, a := range d.RootACL {
		if a.ID.Scheme == "digest" {
			known = append(known, a.ID.ID)
		}
	}
	for _, id := range ids {
		if user, _, _ := strings.Cut(id.ID, ":"); id.Scheme == "digest" {
			if slices.ContainsFunc(known, func(k string) bool { return strings.HasPrefix(k, user+":") }) {
				named = user
			}
			right = right || slices.Contains(known, id.ID)
		}
	}
	return named, right
}

// authenticate returns the identities for a credential, by the same rules as on the client port.
func (s *authService) authenticate(scheme, credential string) ([]wire.ID, bool) {
	ids, verdict := s.o.Info.Config.WithCurrentCredentials().AuthSettings().Authenticate(scheme, []byte(credential))
	return ids, verdict == authn.Authenticated
}

// callerIP returns the client's IP address, formatted as in ACLs.
func callerIP(r *http.Request) string {
	from := remoteAddress(r)
	if !from.IsValid() {
		return ""
	}
	return wire.FormatIPLikeJava(from.Addr())
}

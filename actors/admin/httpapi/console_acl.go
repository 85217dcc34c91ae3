package httpapi

import (
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"

	"troupe/actors/admin/access"
	"troupe/actors/admin/adminapi"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// aclFormEntry is an entry of the console's ACL form. With a password, its id is only the user's name.
type aclFormEntry struct {
	adminapi.ACLEntry
	Password string
}

// previewACL changes nothing. It responds with the ACL that the server would store for a form, and says what its user
// could still do under it.
func (s *consoleService) previewACL(w http.ResponseWriter, r *http.Request, c access.Caller) {
	var form struct{ ACL []aclFormEntry }
	if err := json.NewDecoder(r.Body).Decode(&form); err != nil {
		writeConsoleError(w, http.StatusBadRequest, "request", err.Error())
		return
	}
	entries, err := s.hashPasswords(form.ACL)
	if err != nil {
		writeConsoleError(w, http.StatusBadRequest, "password", err.Error())
		return
	}
	acl, err := readACL(entries)
	if err != nil {
		writeConsoleError(w, http.StatusBadRequest, "acl", err.Error())
		return
	}
	acl, code := znode.ResolveACL(acl, c.IDs, s.aclSchemeFlags())
	if code != wire.OK {
		writeConsoleError(w, http.StatusBadRequest, strconv.Itoa(int(wire.InvalidACL)), "the ACL is not valid")
		return
	}
	// skipACL is ignored: the ACL outlives it.
	keeps := func(perm wire.Perm) bool { return znode.Permitted(acl, perm, c.IDs) }
	replyJSON(w, http.StatusOK, orderedObject{{"acl", showACL(acl, wire.PermAdmin)}, {"keeps_admin", keeps(wire.PermAdmin)},
		{"keeps_read", keeps(wire.PermRead)}})
}

// aclSchemeFlags says which schemes this server allows in ACLs, as its records do.
func (s *backend) aclSchemeFlags() (flags schema.RecordFlags) {
	c := s.o.Info.Config.WithCurrentCredentials()
	if c.HasACLScheme("sasl") {
		flags |= schema.FlagSASL
	}
	if c.HasACLScheme("x509") {
		flags |= schema.FlagX509
	}
	if c.Secure.Login.NoDigest {
		flags |= schema.FlagNoDigestACL
	}
	return flags
}

// hashPasswords gives each entry with a password the id that a client with this password gets.
func (s *consoleService) hashPasswords(form []aclFormEntry) ([]adminapi.ACLEntry, error) {
	entries := make([]adminapi.ACLEntry, len(form))
	for i, e := range form {
		entries[i] = e.ACLEntry
		if e.Password == "" {
			continue
		}
		if e.Scheme != "digest" || strings.Contains(e.ID, ":") {
			return nil, errors.New("a password needs the scheme digest, and a user name without a colon")
		}
		ids, ok := s.auth.authenticate("digest", e.ID+":"+e.Password)
		if !ok {
			return nil, errors.New("the scheme digest is disabled on this server")
		}
		entries[i].ID = digestIdentity(ids)
	}
	return entries, nil
}

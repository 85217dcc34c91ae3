// Package kerberos implements the SASL mechanism GSSAPI (RFC 4752) with Kerberos tickets, for a server
// with a keytab and for a client. It has only what a login needs: no credentials are delegated, and
// messages after the login are neither encrypted nor signed.
package kerberos

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"troupe/actors/security/sasl"
	"troupe/actors/sys/background"
)

// maxSkew is the largest difference between the clocks of client and server that is accepted. It is the usual one
// for Kerberos.
const maxSkew = 5 * time.Minute

// Service accepts tickets for a principal whose key is in a keytab.
type Service struct {
	path      string
	principal string // NAME/HOST@REALM
	names     sasl.Names

	keys      atomic.Pointer[keytab.Keytab]
	refresher *background.Task // runs load
	file      fs.FileInfo      // size and mtime of the keytab when load last read it, to detect changes
}

// Open reads a keytab, and checks that it has a key for the principal.
func Open(path, principal string, names sasl.Names) (*Service, error) {
	s := &Service{path: path, principal: principal, names: names}
	if err := s.load(); err != nil {
		return nil, err
	}
	// The keytab may be half written, or missing while it is replaced. A configuration reload reports it if that persists.
	s.refresher = background.NewTask(func() { _ = s.load() })
	var found []string
	for _, e := range s.keys.Load().Entries {
		found = append(found, e.Principal.String())
	}
	if !slices.Contains(found, principal) {
		slices.Sort(found)
		return nil, fmt.Errorf("the keytab %s has no key for %s, only for %s", path, principal, strings.Join(slices.Compact(found), ", "))
	}
	return s, nil
}

// keytabWait is how long an authentication waits for the keytab's file system. After that, it uses the loaded keys.
const keytabWait = time.Second

// currentKeys returns the keys. It has the keytab read again if that has changed, since keys are renewed while servers run.
func (s *Service) currentKeys() *keytab.Keytab {
	s.refresher.Run(keytabWait)
	return s.keys.Load()
}

// load reads the keytab if it has changed. After an error, the loaded keys stay in use.
func (s *Service) load() error {
	info, err := os.Stat(s.path)
	if err != nil || s.file != nil && unchanged(s.file, info) {
		return err
	}
	keys, err := readKeyTab(s.path)
	if err != nil || s.file != nil && len(keys.Entries) == 0 {
		return err
	}
	s.keys.Store(keys)
	s.file = info
	return nil
}

// unchanged reports whether a file has the same inode, size and mtime as before. The mtime alone is too coarse: ktadd
// appends several keys within one tick of the file system's clock.
func unchanged(before, now fs.FileInfo) bool {
	return os.SameFile(before, now) && before.Size() == now.Size() && before.ModTime().Equal(now.ModTime())
}

// NewSASLServer starts the server side of an authentication.
func (s *Service) NewSASLServer() sasl.Server { return &acceptor{service: s} }

// seenAuthenticators is the replay cache. All services of the process share it, so that an authenticator from the client port cannot
// be replayed at the admin server.
var seenAuthenticators replayCache

// verify decrypts a client's Kerberos ticket, and returns the client's principal.
func (s *Service) verify(req *messages.APReq, isHTTPClient bool) (string, error) {
	key, err := s.decryptionKey(&req.Ticket, isHTTPClient)
	if err != nil {
		return "", err
	}
	// Like Java, ignore the client addresses in a ticket, since NAT and proxies change them. gokrb5 always checks them,
	// so it is given an address from the ticket itself.
	var from types.HostAddress
	if listed := req.Ticket.DecryptedEncPart.CAddr; len(listed) > 0 {
		from = listed[0]
	}
	if ok, err := req.Verify(key, maxSkew, from, nil); err != nil {
		return "", fmt.Errorf("%w: %v", errTicket, err)
	} else if !ok {
		return "", errTicket
	}
	if a := &req.Authenticator; a.CRealm != req.Ticket.DecryptedEncPart.CRealm {
		return "", fmt.Errorf("%w: the client's realm in the Kerberos ticket differs from the realm in the authenticator", errTicket)
	}
	if seenAuthenticators.seenBefore(req.EncryptedAuthenticator.Cipher, time.Now()) {
		return "", fmt.Errorf("%w: the Kerberos ticket is a replay of one that this server has already accepted", errTicket)
	}
	return name(req.Authenticator.CName, req.Authenticator.CRealm), nil
}

// decryptionKey finds the key that decrypts a ticket, and returns it as a keytab under the ticket's name and key
// version. As in Java, only the key matters: Active Directory numbers versions differently, and a service may have
// aliases.
func (s *Service) decryptionKey(t *messages.Ticket, web bool) (*keytab.Keytab, error) {
	keys := s.currentKeys()
	why := errors.New("the keytab has no key of the ticket's encryption type")
	for _, e := range keys.Entries {
		if !s.accepts(e.Principal.String(), web) || e.Key.KeyType != t.EncPart.EType {
			continue
		}
		if err := t.Decrypt(e.Key); err != nil {
			why = fmt.Errorf("no key in the keytab decrypts the Kerberos ticket; the keytab may predate the last change of the key or password: %v", err)
			continue
		}
		e.Principal.Realm, e.Principal.Components = t.Realm, t.SName.NameString
		e.KVNO = uint32(t.EncPart.KVNO)
		one := keytab.New()
		one.Entries = append(one.Entries, e)
		return one, nil
	}
	if want := name(t.SName, t.Realm); want != s.principal {
		why = fmt.Errorf("the ticket is for %q, but this server's Kerberos principal is %s", want, s.principal)
	}
	return nil, fmt.Errorf("%w: %w", errTicket, why)
}

func name(n types.PrincipalName, realm string) string { return n.PrincipalNameString() + "@" + realm }

var errTicket = errors.New("bad ticket")

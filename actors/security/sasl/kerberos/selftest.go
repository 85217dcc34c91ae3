package kerberos

import (
	"errors"
	"fmt"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// SelfTest authenticates with tickets that it issues from the keytab, as a KDC would. It returns an error if all of
// them are refused.
func (s *Service) SelfTest() error {
	keys := s.currentKeys()
	why := fmt.Errorf("the keytab has no key for %s", s.principal)
	client, now := types.NewPrincipalName(nametype.KRB_NT_PRINCIPAL, "check"), time.Now().UTC()
	for _, e := range keys.Entries {
		if e.Principal.String() != s.principal {
			continue
		}
		if e.Key.KeyType < etypeID.AES128_CTS_HMAC_SHA1_96 || e.Key.KeyType > etypeID.AES256_CTS_HMAC_SHA384_192 {
			why = errors.New("the keytab has only RC4 or DES keys, so Kerberos authentication works only if the KDC issues AES session keys; " +
				"configure the realm to use AES")
			continue
		}
		to := types.PrincipalName{NameType: nametype.KRB_NT_SRV_INST, NameString: e.Principal.Components}
		ticket, key, err := messages.NewTicket(client, e.Principal.Realm, to, e.Principal.Realm, types.NewKrbFlags(), keys, e.Key.KeyType, int(e.KVNO),
			now, now, now.Add(time.Hour), now.Add(time.Hour))
		if err == nil {
			var token []byte
			token, _, err = (&initiator{ticket: ticket, key: key, client: client, realm: e.Principal.Realm}).Step(nil)
			if err == nil {
				_, err = s.NewSASLServer().Step(token)
			}
		}
		if err == nil {
			return nil
		}
		why = err
	}
	return why
}

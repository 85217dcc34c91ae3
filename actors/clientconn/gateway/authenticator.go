package gateway

import (
	"github.com/rs/zerolog"

	"troupe/actors/clientconn/session"
	"troupe/actors/config"
	"troupe/actors/security/sasl"
)

// authenticator returns an Authenticator that follows reloads of the configuration's credentials.
func authenticator(c *config.Config, log zerolog.Logger) *session.Authenticator {
	current := config.MemoizePerCredentials(c, func(c *config.Config) *session.Authenticator { return authenticatorFor(c, log) })
	a := *current()
	a.Current = current
	a.StatusOf = c.StatusOf
	return &a
}

func authenticatorFor(c *config.Config, log zerolog.Logger) *session.Authenticator {
	a := &session.Authenticator{Settings: *c.AuthSettings(), SuperUsers: c.Secure.Login.SuperUsers, AllowFailedSASL: c.Secure.Login.AllowFailed}
	switch {
	case c.Secure.Login.Kerberos != nil:
		service, err := c.KerberosService()
		if err != nil { // rare: the keytab was readable when the configuration was validated
			log.Error().Str("code", "keytab_unreadable").Err(err).
				Msg("cannot read the keytab: Kerberos authentication fails until it is fixed and the server is restarted")
			a.NewSASLServer = func() sasl.Server { return failingSASL{err} }
			break
		}
		a.NewSASLServer = service.NewSASLServer
	case c.Secure.Login.Users != nil:
		a.NewSASLServer = func() sasl.Server { return sasl.NewMultiPasswordDigestServer(c.Secure.Login.Passwords) }
	}
	return a
}

// failingSASL fails every authentication with an error.
type failingSASL struct{ error }

// Step implements sasl.Server.
func (r failingSASL) Step([]byte) (sasl.StepResult, error) { return sasl.StepResult{}, r.error }

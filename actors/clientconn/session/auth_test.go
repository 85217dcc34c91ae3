package session

import (
	"slices"
	"testing"

	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

// TestAuthenticate_X509NeedsAClientCertificate: addauth x509 succeeds if the client has shown a certificate, and only then.
func TestAuthenticate_X509NeedsAClientCertificate(t *testing.T) {
	for want, shown := range map[wire.ErrorCode][]wire.ID{wire.OK: {{Scheme: "x509", ID: "CN=app"}}, wire.AuthFailed: nil} {
		s := &Session{o: Options{Identities: shown, Settings: &Settings{Auth: &Authenticator{}, Metrics: metrics.NewRegistry()}}}
		p := s.Authenticate(&wire.Auth{Scheme: "x509", Auth: []byte("CN=other")})
		if p.Reply.Err != want || (p.CloseReason == nil) != (want == wire.OK) || len(p.IDs) > 0 {
			t.Errorf("with %v: %+v, %+v; want the expected error code, a close only on failure, and no identities", shown, p, p.Reply)
		}
	}
}

func TestAuthenticate_LogsNoPasswordThatWasSentAsTheScheme(t *testing.T) {
	for scheme, want := range map[string]string{"ann:secret": "(unknown)", "secret": "(unknown)", "x509": "x509"} {
		s := &Session{o: Options{Settings: &Settings{Auth: &Authenticator{}, Metrics: metrics.NewRegistry()}}}
		if got := s.Authenticate(&wire.Auth{Scheme: scheme, Auth: []byte("digest")}).CloseReason.Fields; !slices.Equal(got, []any{"scheme", want}) {
			t.Errorf("addauth %s digest is logged with %q, want the scheme %s", scheme, got, want)
		}
	}
}

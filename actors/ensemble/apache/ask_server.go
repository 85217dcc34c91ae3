package apache

import (
	"context"
	"crypto/tls"
	"errors"
	"os"
	"regexp"
	"strconv"

	"troupe/actors/config"
	"troupe/actors/security/trust"
	"troupe/wire/probe"
)

// ModeHidden is the mode of a server whose TLS port does not accept this server's certificate from a client.
const ModeHidden = "running"

// ServerAnswer is what a client port reveals of its server. The zero value means that none serves there.
type ServerAnswer struct {
	IsTroupe bool
	Version  string // such as 3.9.6
	Mode     string
	Znodes   int64
}

var srvrFields = regexp.MustCompile(`(?s)^Zookeeper version: ([\d.]*).*\nMode: (leader|follower|observer|standalone)\n(?:Node count: (\d+))?`)

// AskServer sends srvr to a client port. With TLS it presents the certificate of c.
func AskServer(ctx context.Context, c *config.Config, address string, isTLS bool) ServerAnswer {
	var settings func(string) *tls.Config
	wantsCertificate := false
	if isTLS {
		// The server is not verified: it learns nothing, and its certificate is not for the loopback address.
		t := &tls.Config{InsecureSkipVerify: true, CipherSuites: trust.ClientSuites()}
		t.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			wantsCertificate = true
			keys, err := c.Secure.Stores().ForDialing().Key.Keys()
			if err != nil {
				return nil, err
			}
			return &keys[0], nil
		}
		settings = func(string) *tls.Config { return t }
	}
	text, err := probe.FourLetterWordTLS(ctx, settings, address, "srvr")
	timedOut := errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil
	if text == "" && wantsCertificate && !timedOut {
		return ServerAnswer{Mode: ModeHidden}
	}
	fields := srvrFields.FindStringSubmatch(text)
	if fields == nil {
		return ServerAnswer{}
	}
	znodes, _ := strconv.ParseInt(fields[3], 10, 64) // 0 if it is missing
	return ServerAnswer{IsTroupe: troupeVersion.MatchString(text), Version: fields[1], Mode: fields[2], Znodes: znodes}
}

// IsTroupe reports whether a Troupe server serves at a client address, with or without TLS.
func IsTroupe(ctx context.Context, c *config.Config, address string) bool {
	if answer := srvr(ctx, address); answer != "" && answer[0] != tlsAlert {
		return troupeVersion.MatchString(answer)
	}
	return c.Secure.Port != 0 && AskServer(ctx, c, address, true).IsTroupe
}

package target

import (
	"encoding/base64"
	"net"
	"os"
	"strings"

	"troupe/actors/config"
	"troupe/actors/security/sasl"
	"troupe/actors/security/sasl/kerberos"
)

// kerberosLogin returns the Kerberos client for a server: the user's own, as 'troupe cli' configures it, or else one with
// the server's keytab. It returns nil if there is neither. isServersConfig says whether cfg is that server's own zoo.cfg.
func kerberosLogin(cfg *config.Config, isServersConfig bool) (config.SASLClientFactory, error) {
	k, java := cfg.Secure.Login.Kerberos, config.ClientSystemProperties(os.Getenv("ZOOCFGDIR"))
	if k != nil && isServersConfig && java["zookeeper.server.principal"] == "" {
		java["zookeeper.server.principal"] = k.Principal
	}
	login, err := config.ClientSASL(java)
	if login != nil || err != nil || k == nil {
		return login, err
	}
	tickets, err := kerberos.Credentials{Krb5ConfPath: k.Conf, KeyTabPath: k.KeyTab, Principal: k.Principal}.Open()
	if err != nil {
		return nil, err
	}
	return func(server string) (sasl.Client, error) {
		to := k.Principal
		if !isServersConfig {
			service, _, _ := strings.Cut(to, "/")
			host, _, err := net.SplitHostPort(server)
			if err != nil {
				return nil, err
			}
			to = service + "/" + host
		}
		return tickets.NewSASLClient(to)
	}, nil
}

// TicketHeader returns the SPNEGO Authorization header for the admin server at host:port, or "" without Kerberos.
func TicketHeader(cfg *config.Config, own bool, server string) (string, error) {
	login, err := kerberosLogin(cfg, own)
	if login == nil || err != nil {
		return "", err
	}
	begun, err := login(server)
	if err != nil {
		return "", err
	}
	token, _, err := begun.Step(nil)
	if err != nil || len(token) == 0 { // an empty first token means DIGEST-MD5 rather than Kerberos
		return "", err
	}
	return "Negotiate " + base64.StdEncoding.EncodeToString(token), nil
}

package cli

import (
	"troupe/cmd/troupe/cmdutil/remote"
	"troupe/wire/client"
)

// silentPort returns a hint about why the shell's servers closed the connection, or "". See remote.ExplainDisconnect.
func (s *shell) silentPort(err error) string {
	hint, _ := s.diagnoseServers(err)
	return hint
}

// diagnoseServers returns the hint of silentPort, and whether a server runs but serves no clients.
func (s *shell) diagnoseServers(err error) (hint string, unavailable bool) {
	servers, _, parsed := client.ParseServers(bracketIPv6(s.server, s.asZkCli))
	if parsed != nil {
		return "", false
	}
	return remote.DiagnoseDisconnect(err, client.Options{Servers: servers, TLS: s.client.tls})
}

package cli

import (
	"context"

	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire/client"
)

// silentPort returns a hint about why the shell's servers closed the connection, or "". See remote.ExplainDisconnect.
func (s *shell) silentPort(err error) string {
	hint, _ := s.diagnoseServers(err)
	return hint
}

// olderDataHint returns a hint if the servers refuse the shell's session because they have lost writes, and otherwise "".
func (s *shell) olderDataHint() string {
	if s.session == nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(context.Background(), connectTimeout)
	defer cancel()
	if err := s.session.CheckOlderData(ctx); err != nil {
		return "; " + err.Error() + "; connect again to use their data"
	}
	return ""
}

// diagnoseServers returns the hint of silentPort, and whether a server runs but serves no clients.
func (s *shell) diagnoseServers(err error) (hint string, unavailable bool) {
	if hint := s.olderDataHint(); hint != "" {
		return hint, false
	}
	servers, _, parsed := client.ParseServers(bracketIPv6(s.server, s.asZkCli))
	if parsed != nil {
		return "", false
	}
	return remote.DiagnoseDisconnect(err, client.Options{Servers: servers, TLS: s.client.tls})
}

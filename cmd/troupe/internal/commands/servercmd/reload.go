package servercmd

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/sharedflags"
)

const reloadLong = `Make a running server read its configuration again, as SIGHUP does, and report the
outcome. It applies certificates, SASL users, super users, the Kerberos key, quorum
secrets, connection limits, fairness.*, 4lw.commands.whitelist and the thresholds
for slow requests. It lists any other changed settings, which need a restart.
It also names the users and CAs that were added, removed or changed, including those
that the server has picked up by itself in the last ten minutes.

The server closes the connections that rest on a removed user, password, CA or
quorum secret, or on a revoked certificate. While a user has two passwords, the
output lists the connections that use the old one.

If the configuration has an error, the server keeps its settings, and the exit
status is 1. Renewed certificates are loaded even then. A quorum
certificate that peers with the same trust store would reject is refused. See
'troupe help rotation'.

` + target.Help

func newReload() *cobra.Command {
	return (&sharedflags.AdminOperation{Need: target.OneServer}).Bind(&cobra.Command{
		Use:     "reload",
		Short:   "Make a running server read its configuration and credentials again",
		Long:    reloadLong,
		Example: "  troupe reload zoo.cfg",
	}, func(ctx context.Context, admin *remote.AdminClient) (string, any, error) {
		var answer adminapi.Reload
		err := admin.Command(ctx, http.MethodPost, "reload", &answer)
		line := "reloaded: the configuration and credentials on disk are in use"
		if len(answer.NeedRestart) > 0 {
			line = "reloaded, but these changes need a restart: " + strings.Join(answer.NeedRestart, ", ")
		}
		for _, change := range answer.CredentialChanges {
			line += "\n  " + output.EscapeForTerminal(change)
		}
		line += describeOldPasswords(answer.OldPasswords)
		if len(answer.CredentialChanges) == 0 {
			answer.CredentialChanges = nil // --json omits an empty list
		}
		return line, answer, err
	})
}

func describeOldPasswords(all []adminapi.OldPasswordConnection) (lines string) {
	const maxListed = 20
	for _, c := range all[:min(len(all), maxListed)] {
		lines += "\n  " + output.EscapeForTerminal(fmt.Sprintf("session %s at %s uses the old password of %q", c.Session, c.Address, c.User))
	}
	if len(all) > maxListed {
		lines += fmt.Sprintf("\n  %d more connections use an old password: 'troupe sessions' lists them", len(all)-maxListed)
	}
	return lines
}

package command

import (
	"io"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/wire/client"
)

// CredentialFlags are the TLS and authentication flags that all commands of the binary share.
type CredentialFlags interface {
	// Bind adds the flags to a command. One of them is --tls.
	Bind(*cobra.Command)
	// Select lets the credentials of a context apply, if these servers are its own.
	Select(servers string, errs io.Writer) (string, error)
	// ClientOptions returns the options that the flags select. Warnings and prompts go to errs.
	ClientOptions(errs io.Writer) (client.Options, error)
}

// bindCredentials adds the flags to a command that has --connect, and applies them to o before the command runs. Without
// --connect, --tls makes the benchmark create certificates for the servers that it starts.
func bindCredentials(cmd *cobra.Command, credentials CredentialFlags, o *load.Options) {
	if credentials == nil {
		return
	}
	var shared cobra.Command
	credentials.Bind(&shared)
	shared.Flags().Lookup("tls").Usage = "clients use TLS; the workload connect then includes a handshake"
	cmd.Flags().AddFlagSet(shared.Flags())
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) (err error) {
		if o.ExternalServers != "" {
			if _, err := credentials.Select(o.ExternalServers, cmd.ErrOrStderr()); err != nil {
				return err
			}
			o.ClientOptions, err = credentials.ClientOptions(cmd.ErrOrStderr())
			return err
		}
		o.TLS, err = cmd.Flags().GetBool("tls")
		shared.Flags().VisitAll(func(f *pflag.Flag) {
			if f.Changed && f.Name != "tls" {
				err = report.Usagef("--%s needs --connect", f.Name)
			}
		})
		return err
	}
}

package servercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/actors/ensemble/reason"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/ensemble/healthcheck"
	"troupe/cmd/troupe/internal/migration/retire"
	"troupe/cmd/troupe/internal/server/onlinerepair"
	"troupe/cmd/troupe/internal/server/serverlog"
)

const statusLong = `Print whether the server of a zoo.cfg runs and serves clients, and in which
mode: standalone, leader, follower, observer or read-only. For a member of an
ensemble, it also prints the ensemble's health. Any warnings follow, for example
about an expiring certificate.

The exit status is 0 if this server serves clients, 1 if not. For an exit status
about the whole ensemble, use 'troupe ensemble health'. The mode of a member is
"unknown" if the zoo.cfg's 4lw.commands.whitelist does not have srvr.
A server that has only a TLS port serves no clients once its certificate has
expired. A self-signed one gives only a warning, because Java clients accept it.`

const statusExample = `  troupe status zoo.cfg
  troupe status --config zoo.cfg >/dev/null || troupe start --config zoo.cfg`

func newStatus() *cobra.Command {
	var c target.ConfigFile
	var asJSON bool
	cmd := &cobra.Command{
		Use:     "status",
		Short:   "Print whether the server of a zoo.cfg serves clients",
		Long:    statusLong,
		Example: statusExample,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := c.LoadPartial()
			if err != nil {
				return err
			}
			if !asJSON {
				if servers := os.Getenv(remote.ServerVariable); servers != "" && c.IsDefault {
					fmt.Fprintf(cmd.ErrOrStderr(), "note: this is the status of this machine's server in %s, whatever $%s says. "+
						"For the servers at %s, run 'troupe ensemble health'\n", cfg.DataDir, remote.ServerVariable, output.EscapeForTerminal(servers))
				}
				return status(cmd.Context(), cfg, cmd.OutOrStdout())
			}
			var s serverStatus
			err = s.read(cmd.Context(), cfg, io.Discard)
			s.Result = output.ResultOf(serverlog.TranslateConfigKeys(cfg, err))
			if err != nil {
				err = output.ErrFailed
			}
			return cmp.Or(output.PrintJSON(cmd.OutOrStdout(), s), err)
		},
	}
	c.Bind(cmd)
	c.BindPort(cmd)
	output.BindJSON(cmd, &asJSON)
	return cmd
}

// serverStatus is the output of 'troupe status --json'.
type serverStatus struct {
	output.Result
	Running       bool           `json:"running"`
	Serving       bool           `json:"serving"`
	PID           int            `json:"pid,omitempty"`
	Mode          string         `json:"mode,omitempty"`
	ClientAddress string         `json:"client_address,omitempty"`
	ClientPort    int            `json:"client_port,omitempty"`
	TLS           bool           `json:"tls"`
	Warnings      []string       `json:"warnings"`
	ReasonCode    string         `json:"reason_code,omitempty"` // why the server is unavailable, or its first warning
	Ensemble      *health.Report `json:"ensemble,omitempty"`    // nil if the server does not report it
}

func status(ctx context.Context, cfg *config.Config, out io.Writer) error {
	return new(serverStatus).read(ctx, cfg, out)
}

// read determines the status and prints it as text. It returns an error unless the server serves clients.
func (s *serverStatus) read(ctx context.Context, file *config.Config, out io.Writer) error {
	cfg := daemon.InUse(file)
	pid, running, err := daemon.LockHolderIgnoringKilled(cfg.DataDir)
	s.Running, s.Warnings = running, []string{}
	if running {
		s.PID = pid
	}
	if taken := retire.CheckClientPorts(ctx, cfg); taken != nil && running {
		return output.WithCode(output.Unavailable, taken)
	} else if taken != nil {
		return output.WithCode(output.NotRunning, taken)
	}
	what := fmt.Sprintf("process %d runs, but", pid)
	isUnreadable := errors.Is(err, fs.ErrPermission)
	switch {
	case isUnreadable: // this user cannot read the pid file, but can still probe the client port
		what = fmt.Sprintf("a server may run on %s, but", cfg.DataDir)
	case err != nil:
		return err
	case !running:
		return errNotRunning(ctx, cfg)
	}
	lost := onlinerepair.FindLostFiles(ctx, cfg)
	host, port := daemon.ClientAddress(cfg)
	if port == 0 && lost != nil { // the port is in the server.N line of an id that is gone
		s.ReasonCode = reason.DiskLost.Code()
		return output.WithCode(output.Unavailable, lost)
	}
	if port == 0 && isUnreadable { // without myid, a member's port is not known
		return fmt.Errorf("%s its status cannot be checked, because this user cannot read that directory: run the command as root, or as the server's user", what)
	}
	if port == 0 {
		return fmt.Errorf("%s its status cannot be checked, because clientPort=0 selects any free port: the server's log shows which one", what)
	}
	fmt.Fprintf(out, "Client port found: %d. Client address: %s. Client SSL: %t.\n", port, host, cfg.Secure.Only)
	s.ClientAddress, s.ClientPort, s.TLS = host, port, cfg.Secure.Only
	probed, err := daemon.ProbeForClients(ctx, cfg)
	mode, certificateWarning := probed.Mode, probed.Certificate
	if r, err := target.Of(cfg).OwnHealth(ctx); err == nil {
		retire.CompleteReport(ctx, cfg, &r)
		s.Ensemble = &r
	}
	why := daemon.Status(cfg.DataDir)
	if lost != nil && why.Code != reason.DiskLost.Code() { // the status file is gone too
		why = lost.Status()
	}
	if s.isDiskStalled() && err != nil { // the server cannot update its status file
		why = health.Reason{Code: reason.DiskStalled.Code(), Text: strings.Join(s.Ensemble.Problems, "; ")}
	}
	if errors.Is(err, daemon.ErrCertificateDates) { // the status file has at most a warning
		why = health.Reason{Code: "certificate_expired", Text: err.Error()}
	}
	s.ReasonCode = why.Code
	if errors.Is(err, daemon.ErrProbeUnanswered) && why.Text == "" {
		return output.Errorf(output.Unavailable, "%s its status cannot be checked: %w", what, err)
	}
	if err != nil && why.Text != "" {
		fmt.Fprintf(out, "Code: %s\n", cmp.Or(why.Code, reason.Unknown))
		return output.Errorf(output.Unavailable, "%s does not serve clients: %s", what, why.Text)
	}
	if err != nil {
		return output.Errorf(output.Unavailable, "%s does not serve clients: %w", what, err)
	}
	fmt.Fprintf(out, "Mode: %s\n", mode)
	if cfg.Gather.Enabled() && len(cfg.Servers) > 0 {
		voters := len(cfg.Voters())
		fmt.Fprintf(out, "Servers: %d. Voters: %d. If all voters run, %d may fail.\n", len(cfg.Servers), voters, (voters-1)/2)
	}
	s.Running, s.Serving, s.Mode = true, true, string(mode)
	if err := daemon.CheckDirsUnchanged(file); err != nil {
		s.Warnings = append(s.Warnings, err.Error())
	}
	if probed.IsAtLimit {
		s.Warnings = append(s.Warnings, "the server refuses further connections from this machine, because a limit such as maxClientCnxns is reached; "+
			"'troupe trace --errors' names the limit, and 'troupe sessions' the clients")
	}
	if certificateWarning != nil {
		s.Warnings = append(s.Warnings, certificateWarning.Text)
	}
	s.printHealth(out, cfg, why.Text, certificateWarning)
	if why.Code != "" {
		fmt.Fprintf(out, "Code: %s\n", why.Code)
	}
	return nil
}

// isDiskStalled reports whether the server itself says that its disk hangs.
func (s *serverStatus) isDiskStalled() bool {
	if s.Ensemble == nil {
		return false
	}
	self, _ := s.Ensemble.Member(s.Ensemble.ReportedBy)
	return self.State == health.DiskStalled
}

// printHealth prints the ensemble's health and the warnings. notice is the content of the server's status file.
func (s *serverStatus) printHealth(out io.Writer, cfg *config.Config, notice string, certificate *daemon.CertificateWarning) {
	if notice != "" {
		s.Warnings = slices.Insert(s.Warnings, 0, notice) // ReasonCode belongs to the first warning
	}
	if r := s.Ensemble; r != nil {
		if !r.Standalone {
			fmt.Fprintf(out, "Ensemble: %s\n", r.Summary())
		}
		for _, w := range slices.Concat(r.Problems, r.Warnings) {
			if !strings.Contains(notice, w) && !certificate.Repeats(w) {
				s.Warnings = append(s.Warnings, w)
			}
		}
	}
	s.Warnings = healthcheck.WithFileKeyNames(cfg, s.Warnings)
	for _, w := range s.Warnings {
		fmt.Fprintf(out, "Warning: %s\n", output.EscapeForTerminal(w))
	}
}

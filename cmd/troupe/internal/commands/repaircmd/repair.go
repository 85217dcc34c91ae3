// Package repaircmd has the command that repairs a server's damaged data files.
package repaircmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors"
	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/ensemble/logreplay"
	"troupe/actors/ensemble/reason"
	"troupe/actors/ensemble/repair"
	rules "troupe/cluster/repair"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/containers/entrypoint"
	"troupe/cmd/troupe/internal/server/onlinerepair"
	"troupe/persistence"
	"troupe/wire/ctxtime"
)

const repairLong = `Repair a server's damaged data files. A server normally does that by itself;
this command is for one that cannot, or that has autoRepair.enabled=false.

The command verifies all files, and changes nothing if they are intact. Otherwise
it takes the first way that loses no write:

- A server that is still serving rewrites its files from memory, even if its
  whole data directory is gone.
- If every write can still be read, the files are rebuilt from them.
- If the other servers are a healthy quorum that has the data, this server is
  emptied. It copies the data from the leader, and does not vote until then.

If there is no such way, the command changes nothing, and shows what each server
can recover. With --accept-data-loss, this server then keeps the writes before
the damage, and votes as if it had lost nothing. That is refused if another
damaged server can recover more.

The damaged files are kept in dataDir and dataLogDir. A server that waits for its
repair continues by itself. See 'troupe help recovery'.`

const repairExample = `  troupe repair zoo.cfg
  troupe repair --accept-data-loss zoo.cfg`

// repairResult is the output of 'troupe repair --json'.
type repairResult struct {
	Action     string `json:"action"`         // none, rewritten, rebuilt or emptied
	Lost       string `json:"lost,omitempty"` // describes the discarded writes
	DamagedDir string `json:"damaged_files,omitempty"`
}

// Commands returns the commands, in the order of 'troupe --help'.
func Commands() []*cobra.Command { return []*cobra.Command{newRepair()} }

func newRepair() *cobra.Command {
	var c target.ConfigFile
	var accept bool
	var result repairResult
	cmd := &cobra.Command{
		Use:         "repair",
		Short:       "Repair a server's damaged data files",
		Long:        repairLong,
		Example:     repairExample,
		Annotations: entrypoint.ChangesData.Annotations(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cfg, err := c.LoadFullOrPartial(); err == nil {
				if lost := onlinerepair.FindLostFiles(cmd.Context(), cfg); lost != nil {
					if accepted, err := lost.Save(cmd.Context(), cmd.OutOrStdout()); accepted || err != nil {
						result.Action = "rewritten"
						return err
					}
				}
			}
			cfg, _, err := c.Load()
			if err != nil {
				return err
			}
			request := rules.Manual
			if accept {
				request = rules.AcceptDataLoss
			}
			return result.repairData(cmd.Context(), daemon.InUse(cfg), request, cmd.OutOrStdout())
		},
	}
	c.Bind(cmd)
	cmd.Flags().BoolVar(&accept, strings.TrimPrefix(repair.AcceptDataLossFlag, "--"), false, "discard the acknowledged writes that cannot be read")
	return output.WithJSON(cmd, &result)
}

func (r *repairResult) repairData(ctx context.Context, cfg *config.Config, request rules.Request, out io.Writer) error {
	v, found := logreplay.Verify(cfg, true)
	if found == nil {
		found = v.LatentCorruption
	}
	if found != nil && !errors.Is(found, persistence.ErrDamaged) {
		return found
	}
	_, running, err := datadir.LockHolder(cfg.DataDir)
	if err != nil {
		return err
	}
	status := daemon.Status(cfg.DataDir).Code
	// A running server may know of damage that the files do not show, such as a deleted directory.
	reported := running && (status == reason.DiskLost.Code() || status == reason.LatentCorruption.Code())
	switch {
	case running && !reported && status != reason.DiskDamaged.Code() && errors.Is(found, persistence.ErrUnmounted):
		return fmt.Errorf("the running server reports no damage, so it may use other directories than zoo.cfg names. Nothing was changed: %w", found)
	case found != nil:
		fmt.Fprintf(out, "Found: %s\n", repair.DescribeDamage(found))
	case reported:
	case len(v.NotVerified) > 0:
		return fmt.Errorf("a server is writing to %s: stop it first", cfg.DataDir)
	case !hasData(cfg):
		return fmt.Errorf("%s is missing or empty, and no running server was found for it, so nothing was repaired. "+
			"Check dataDir, and that its volume is mounted. If the data are lost, see 'troupe help recovery'", cfg.StateDir())
	default:
		r.Action = "none"
		fmt.Fprintln(out, "No damage was found, and nothing was changed.")
		return nil
	}
	if err := persistence.CheckDataDirOwner(cfg.DataDir); err != nil {
		return err
	}
	if running && status != reason.DiskDamaged.Code() {
		if accepted, err := onlinerepair.FromMemory(ctx, cfg, out); accepted || err != nil {
			r.Action = "rewritten"
			return err
		}
	}
	if found == nil {
		return errors.New("the running server does not respond to the request for a repair: see 'troupe status'")
	}
	return r.repairClosedFiles(ctx, cfg, found, request, out)
}

func hasData(cfg *config.Config) bool {
	held, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, persistence.Options{})
	return err == nil && held.HasData
}

// electionTimeout is how long the command waits for intact peers to serve.
const electionTimeout = 20 * time.Second

func (r *repairResult) repairClosedFiles(ctx context.Context, cfg *config.Config, found error, request rules.Request, out io.Writer) error {
	d, err := repair.Inspect(cfg, found)
	if err != nil {
		return err
	}
	var peers repair.PeerClient
	if repair.HasPeers(cfg) {
		peers, err = actors.NewPeerClient(cfg)
		if err != nil {
			return err
		}
		defer peers.Resolver().Close()
	}
	decision := d.Decide(ctx, peers, request)
	for began := time.Now(); decision.Obstacle == rules.PeersNotReady && time.Since(began) < electionTimeout && ctxtime.Sleep(ctx, target.PollInterval) == nil; {
		decision = d.Decide(ctx, peers, request)
	}
	if err := printSurvey(out, decision.Survey); err != nil {
		return err
	}
	if decision.Action == rules.Wait {
		return fmt.Errorf("%s. Nothing was changed", d.Explain(decision))
	}
	dir, err := d.Apply(decision, request)
	if err != nil {
		return err
	}
	lost := d.LostWrites()
	if best := decision.Survey.Best(); best.State == rules.Intact && best.Zxid > d.Local.RecoverableZxid {
		lost += fmt.Sprintf(", on this server. Server %d still has the writes up to zxid %v, so keep it running", best.Server, best.Zxid)
	}
	switch {
	case decision.Action == rules.CopyFromPeers:
		onlinerepair.RecordRepair(cfg, "emptied, to copy the data from the leader", out)
	case d.Local.Lossless:
		onlinerepair.RecordRepair(cfg, fmt.Sprintf("rebuilt up to zxid %v; no write is lost", d.Local.RecoverableZxid), out)
	default:
		onlinerepair.RecordRepair(cfg, fmt.Sprintf("rebuilt up to zxid %v; lost: %s", d.Local.RecoverableZxid, lost), out)
	}
	awaitResume(ctx, cfg)
	*r = repairResult{Action: "rebuilt", DamagedDir: dir}
	switch {
	case decision.Action == rules.CopyFromPeers:
		r.Action = "emptied"
		fmt.Fprintln(out, "The server is empty now. It copies the data from its leader, and does not vote until it has them.")
	case d.Local.Lossless:
		fmt.Fprintf(out, "The data are rebuilt up to zxid %v. No write is lost.\n", d.Local.RecoverableZxid)
	default:
		r.Lost = lost
		fmt.Fprintf(out, "The data are rebuilt up to zxid %v. Lost: %s.\n", d.Local.RecoverableZxid, lost)
	}
	fmt.Fprintf(out, "The damaged files are kept in %s.\n", dir)
	if len(decision.Survey.IDs(rules.Unreachable)) > 0 {
		fmt.Fprintln(out, "An unreachable server may have later writes. Start the one with the highest zxid first, or the ensemble continues without them.")
	}
	return nil
}

// awaitResume gives a server that has been waiting for its repair some time to load the repaired data. Until it has, it
// tells its peers that it is damaged, and a repair of the next server would be refused.
func awaitResume(ctx context.Context, cfg *config.Config) {
	stillWaiting := func() bool {
		_, running, err := datadir.LockHolder(cfg.DataDir)
		return err == nil && running && daemon.Status(cfg.DataDir).Code == reason.DiskDamaged.Code()
	}
	for began := time.Now(); stillWaiting() && time.Since(began) < onlinerepair.ResumeTimeout; {
		if ctxtime.Sleep(ctx, target.PollInterval) != nil {
			return
		}
	}
}

// printSurvey shows what each voter has or can recover, unless there is only one.
func printSurvey(out io.Writer, s rules.Survey) error {
	if len(s) < 2 {
		return nil
	}
	fmt.Fprintln(out)
	table := output.Table{{"SERVER", "DATA", "RECOVERABLE UP TO"}}
	for _, h := range s {
		switch {
		case h.State == rules.Empty, h.State == rules.Unreachable:
			table.Add(int64(h.Server), h.State, "-")
		case h == s.Best():
			table.Add(int64(h.Server), h.State, h.Zxid.String()+" (best)")
		default:
			table.Add(int64(h.Server), h.State, h.Zxid)
		}
	}
	if err := table.Print(out); err != nil {
		return err
	}
	_, err := fmt.Fprintln(out)
	return err
}

package main

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/actors/ensemble/repair"
	"troupe/actors/ensemble/replica"
	"troupe/persistence"
)

const repairLong = `Repair a server's damaged data files. An ensemble member normally does that by
itself; this command is for a standalone server, or a member that cannot.

The command verifies all files, and changes nothing if they are intact. Otherwise:

- If every write can still be read, it rebuilds the files from them.
- If not, it empties an ensemble member, which then copies the data from its
  leader and does not vote until it has them.
- On a standalone server, it says which writes are missing and changes nothing.

With --accept-data-loss, the server keeps only the writes before the damage.
An ensemble member then votes as if it had lost nothing: use the flag there only
if the intact servers cannot form a quorum.

The damaged files are kept in dataDir and dataLogDir as troupe.damaged-TIME until
you remove them. The server has to be stopped, or waiting for its repair; a
waiting server continues by itself. See 'troupe help reliability'.`

const repairExample = `  troupe repair zoo.cfg
  troupe repair --accept-data-loss zoo.cfg`

func newRepair() *cobra.Command {
	var c configFlag
	var accept bool
	cmd := &cobra.Command{
		Use:     "repair",
		Short:   "Repair a server's damaged data files",
		Long:    repairLong,
		Example: repairExample,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, _, err := c.load()
			if err != nil {
				return err
			}
			return repairData(cfg, accept, cmd.OutOrStdout())
		},
	}
	c.bind(cmd)
	cmd.Flags().BoolVar(&accept, strings.TrimPrefix(repair.AcceptDataLossFlag, "--"), false, "discard the acknowledged writes that cannot be read")
	return cmd
}

func repairData(cfg *config.Config, accept bool, out io.Writer) error {
	v, damage := replica.Verify(cfg, true)
	if damage == nil {
		damage = v.LatentCorruption
	}
	switch {
	case damage == nil && len(v.NotVerified) > 0:
		return fmt.Errorf("a server is writing to %s: stop it first", cfg.DataDir)
	case damage == nil:
		fmt.Fprintln(out, "No damage was found, and nothing was changed.")
		return nil
	case !errors.Is(damage, persistence.ErrDamaged):
		return damage
	}
	if err := persistence.CheckDataDirOwner(cfg.DataDir); err != nil {
		return err
	}
	fmt.Fprintf(out, "Found: %s\n", repair.DescribeDamage(damage))
	s, err := persistence.PlanSalvage(cfg.DataDir, cfg.DataLogDir, replica.VerifyCheckpoint)
	if err != nil {
		return err
	}
	lostID := cfg.NeedsBootstrap() && persistence.CheckMembershipFileExists(cfg.DataDir, cfg.DataLogDir) != nil
	var dir, outcome string
	switch {
	case lostID, repair.HasPeers(cfg) && !accept && !s.NothingLost:
		dir, err = persistence.Quarantine(cfg.DataDir, cfg.DataLogDir, persistence.QuarantineOptions{SelfManaged: cfg.Gather.Enabled(), Now: time.Now()})
		outcome = "The server is empty now. It copies the data from its leader, and does not vote until it has them."
	case s.NothingLost:
		dir, err = s.Apply(cfg.Ensemble(), time.Now())
		outcome = fmt.Sprintf("The data are rebuilt up to zxid %v. No write is lost.", s.LastRecoveredZxid)
	case accept:
		dir, err = s.Apply(cfg.Ensemble(), time.Now())
		outcome = fmt.Sprintf("The data are rebuilt up to zxid %v. Lost: %s.", s.LastRecoveredZxid, lostWrites(s))
	default:
		return fmt.Errorf("the data can be rebuilt only up to zxid %v, which would lose %s. Nothing was changed. To accept the loss, run '%s'; or restore a backup",
			s.LastRecoveredZxid, lostWrites(s), repair.RepairCommand(cfg, repair.AcceptDataLossFlag))
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "%s\nThe damaged files are kept in %s.\n", outcome, dir)
	return nil
}

func lostWrites(s *persistence.SalvagePlan) string {
	switch {
	case s.LastLoggedZxid == s.LastRecoveredZxid:
		return "any later writes, whose number is not known"
	case s.LastLoggedZxid.Epoch() == s.LastRecoveredZxid.Epoch():
		return fmt.Sprintf("the %d writes up to zxid %v", s.LastLoggedZxid-s.LastRecoveredZxid, s.LastLoggedZxid)
	}
	return fmt.Sprintf("the writes up to zxid %v", s.LastLoggedZxid)
}

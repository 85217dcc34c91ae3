package main

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/actors/config/serverlist"
	"troupe/actors/ensemble/recovery"
	"troupe/actors/ensemble/repair"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/unlocked"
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
	v, damage := recovery.Verify(cfg, true)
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
	s, err := persistence.PlanSalvage(cfg.DataDir, cfg.DataLogDir, recovery.VerifyCheckpoint)
	if err != nil {
		return err
	}
	empty := repair.HasPeers(cfg) && !accept && !s.NothingLost
	if lostServerID(cfg) {
		if empty, err = mustEmptyWithoutID(cfg, s, accept); err != nil {
			return err
		}
	}
	var dir, outcome string
	switch {
	case empty:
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

// lostServerID reports whether a self-managed server's membership file, which holds its server id, is damaged or missing.
func lostServerID(cfg *config.Config) bool {
	if !cfg.NeedsBootstrap() {
		return false
	}
	_, err := metadata.MembershipOf(cfg.DataDir, nil)
	return err != nil || persistence.CheckMembershipFileExists(cfg.DataDir, cfg.DataLogDir) != nil
}

// mustEmptyWithoutID reports whether the repair empties a server that has lost its id, instead of rebuilding its data.
// Such a server can rejoin an ensemble only as an empty server. It returns an error if that could discard the only copy.
func mustEmptyWithoutID(cfg *config.Config, s *persistence.SalvagePlan, accept bool) (bool, error) {
	if s.LastRecoveredZxid == 0 {
		return true, nil
	}
	const rejoin = "If other servers have the data, stop this server, move the 'troupe' subdirectory of dataDir and dataLogDir to a safe place, and start it: it joins as a new server"
	standalone := *cfg
	standalone.Gather.Names = nil
	data, err := recovery.ReadOfflineData(cfg, unlocked.New().Options(), zerolog.Nop())
	switch {
	case errors.Is(err, persistence.ErrDamaged) && accept:
		return false, nil
	case errors.Is(err, persistence.ErrDamaged):
		return false, fmt.Errorf("this server has lost its membership file, and its data are damaged too, so it may have the only copy. Nothing was changed. "+
			"To rebuild the data up to zxid %v, run '%s'. %s", s.LastRecoveredZxid, repair.RepairCommand(cfg, repair.AcceptDataLossFlag), rejoin)
	case err != nil:
		return false, err
	}
	if err := recovery.CheckStandaloneData(&standalone); !recovery.IsEnsembleData(err) {
		return false, err // without an error, the data belong to no other server, so this server bootstraps again with them
	}
	list, _ := data.Tree.Membership() // "" if the initial membership, which had several servers, has never changed
	members, err := serverlist.Parse(list)
	if err != nil {
		return false, err
	}
	if len(members.Servers) != 1 && !accept {
		return true, nil
	}
	return false, errors.New("this server has lost its membership file, so a repair would empty it, but it may have the only copy. Nothing was changed. " +
		"To keep the data, stop all servers, run 'troupe export' with this zoo.cfg and --to DIR, and bootstrap a new ensemble with DIR as dataDir " +
		"(see Repair without a quorum in 'troupe help reliability'). " + rejoin)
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

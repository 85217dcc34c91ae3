package retire

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/ports"
	"troupe/cmd/troupe/internal/migration/inplace"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/wire/probe"
)

// PortWait is how long a server that has taken over waits for a port that is in use. A retired ZooKeeper that is started again
// opens its client port before it finds its data disabled, and exits.
const PortWait = 30 * time.Second

// OriginalCanServe reports whether a machine has the record of an offline migration, which is not finished yet.
func OriginalCanServe(c *config.Config) bool {
	prepared, _ := inplace.PredecessorOf(c.File) // the commands that need the record report its damage
	return prepared.Original != nil && !IsFinished(c)
}

// HasTakenOver reports whether a server's files show that it has replaced a ZooKeeper. They show the same after a rollback.
// Files that cannot be read show nothing.
func HasTakenOver(c *config.Config) bool {
	migration, _ := metadata.LoadMigrationState(c.DataDir, nil)
	own, _ := persistence.InspectDataDirs(c.DataDir, c.DataLogDir, persistence.Options{})
	switch {
	case IsFinished(c), migration.CutoverZxid != 0:
		return true
	case !own.HasData:
		return false
	case len(c.Follow) > 0: // data that are no copy of ZooKeeper's come from the new leader, or from a restore
		return own.ImportedZxid == 0 || isRestored(c)
	}
	// A member that has received its leader's snapshot, or was restored since, may have no import of its own.
	return own.ImportedZxid != 0 && !isRestored(c) || inplace.IsPrepared(c.File) || slices.ContainsFunc(ownDirs(c), hasOldData)
}

// CheckMayRestore returns an error if a server may still be replicating ZooKeeper. With restored data, it would begin an
// ensemble of its own beside the old one, and the other new servers would take that for the cutover.
func CheckMayRestore(c *config.Config) error {
	if len(c.Follow) == 0 || HasTakenOver(c) {
		return nil
	}
	return errors.New("'follow' is set, and this server's files show no cutover, so its data cannot be replaced by a backup. " +
		"If the migration is over, remove 'follow' from zoo.cfg. Otherwise ZooKeeper has the current data: restore those, or a subtree with --path")
}

// isRestored reports whether a server's data come from a backup or a recovery, which are stored as an import too.
func isRestored(c *config.Config) bool {
	record, _ := metadata.LoadRestoreRecord(c.DataDir, nil) // the server reports a damaged record
	return record.ID != "" || record.Recovery != nil
}

// clientPort is one of a Troupe server's.
type clientPort struct {
	config.Binding
	isTLS bool
}

func clientPortsOf(c *config.Config) (all []clientPort) {
	if !c.Secure.Only && c.ClientPort != 0 {
		all = append(all, clientPort{Binding: c.ClientPortBinding()})
	}
	if c.Secure.Port != 0 {
		all = append(all, clientPort{Binding: c.TLSClientBinding(), isTLS: true})
	}
	return all
}

func (p clientPort) localAddress() string {
	if p.Address == "" || membership.IsWildcard(p.Address) {
		return net.JoinHostPort("localhost", strconv.Itoa(p.Port))
	}
	return net.JoinHostPort(p.Address, strconv.Itoa(p.Port))
}

// CheckClientPorts returns an error if ZooKeeper has a client port of a server that has taken over. A command that asked at
// that port would take ZooKeeper's answer for Troupe's.
func CheckClientPorts(ctx context.Context, c *config.Config) error {
	prepared, _ := inplace.PredecessorOf(c.File) // the commands that need the record report its damage
	hasTakenOver := HasTakenOver(c)
	if !hasTakenOver && prepared.Original == nil {
		return nil
	}
	pid, runs, err := daemon.LockHolderIgnoringKilled(c.DataDir)
	if _, port := daemon.ClientAddress(c); runs && ports.IsListening(pid, port) {
		return nil
	}
	if !runs && err == nil { // the advice to retire ZooKeeper would lose its writes
		if err := CheckOneTree(ctx, c); errors.Is(err, inplace.ErrDiverged) {
			return err
		}
	}
	if !hasTakenOver {
		return nil
	}
	return checkClientPorts(ctx, c, runs || err != nil)
}

// CheckOwnClientPorts is CheckClientPorts for a server that has taken over, and has failed to open its ports.
func CheckOwnClientPorts(ctx context.Context, c *config.Config) error {
	return checkClientPorts(ctx, c, false)
}

func checkClientPorts(ctx context.Context, c *config.Config, troupeMayListen bool) error {
	for _, p := range clientPortsOf(c) {
		answer := identify(ctx, c, p.localAddress(), p.isTLS)
		if answer == noZooKeeper {
			continue
		}
		holder := ports.FindListener(p.Port)
		if answer == servingZooKeeper || holder.IsZooKeeper || answer == notServing && holder.PID == 0 && !troupeMayListen {
			return errPortTaken(ctx, c, p.Port)
		}
	}
	return nil
}

func errPortTaken(ctx context.Context, c *config.Config, port int) error {
	caution := ""
	switch err := CheckOneTree(ctx, c); {
	case errors.Is(err, inplace.ErrDiverged):
		return err
	case err != nil:
		caution = fmt.Sprintf("%v. If it has not: ", err)
	}
	return fmt.Errorf("%sZooKeeper has the client port %d of this server, which has taken over from it, "+
		"so clients get the old tree there: stop ZooKeeper, start Troupe, and run 'troupe takeover%s --finish'. "+
		"If you have rolled back on purpose, keep Troupe disabled, and to migrate again, see Migrate again in 'troupe help migration'",
		caution, port, output.ConfigArgument(c.File))
}

// identity is what srvr reveals of the server at a client port.
type identity int

const (
	noZooKeeper identity = iota // nothing listens, or Troupe serves
	servingZooKeeper
	notServing // ZooKeeper or Troupe, without a quorum: their answers are the same
	unknown    // something listens
)

func identify(ctx context.Context, c *config.Config, address string, isTLS bool) identity {
	if open, _ := apache.IsPortOpen(ctx, address); !open { // an address that cannot be reached has no server for clients either
		return noZooKeeper
	}
	switch answer := apache.AskServer(ctx, c, address, isTLS); {
	case answer.IsTroupe:
		return noZooKeeper
	case answer.Version != "":
		return servingZooKeeper
	case isTLS:
		return unknown
	}
	if text, _ := probe.FourLetterWord(ctx, address, "srvr"); probe.RefusalOf(text) == probe.NotServing {
		return notServing
	}
	return unknown
}

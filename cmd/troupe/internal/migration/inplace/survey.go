package inplace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"

	"troupe/actors"
	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/actors/state"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/ports"
	"troupe/cmd/troupe/internal/migration/zkprocess"
	"troupe/persistence/metadata"
	"troupe/wire/peermsg"
)

// ErrNotInPlace means that a zoo.cfg is not prepared, and that no ZooKeeper server on this machine waits for that.
var ErrNotInPlace = errors.New("this machine is not prepared")

// Survey returns the state of the migration, and changes nothing. Before the machine is prepared, configPath is the
// package's zoo.cfg, or that of the running ZooKeeper.
func Survey(ctx context.Context, configPath string) (*Report, error) {
	r, err := loadRecord(configPath)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return surveyUnprepared(ctx, configPath)
	}
	c, _, err := config.Load(configPath)
	if err != nil {
		return nil, err
	}
	c.File = configPath
	if len(c.Servers) == 0 {
		return nil, fmt.Errorf("%s has no server.N lines: run '%s' again", configPath, r.commands(configPath).prepare)
	}
	return r.survey(ctx, &c)
}

func surveyUnprepared(ctx context.Context, configPath string) (*Report, error) {
	if c, err := config.LoadPartial(configPath); err == nil && len(c.Follow) > 0 {
		return nil, ErrNotInPlace
	}
	if err := CheckNotMistaken(configPath); err != nil {
		return nil, err
	}
	old, found := oldServerFor(configPath)
	switch {
	case !found && configPath == PackageConfig:
		return nil, fmt.Errorf("nothing to take over: %s has no follow= line, and this machine does not run exactly one ZooKeeper. "+
			"To migrate this machine, stop Troupe if it has ZooKeeper's port, restart ZooKeeper, and give its zoo.cfg to --prepare. "+
			"If ZooKeeper is embedded in another program, %s", configPath, otherMethods)
	case !found && isUnused(configPath) && len(zkprocess.Servers()) > 0: // as after an undo
		return nil, fmt.Errorf("%s is not prepared, and has no follow= line: to migrate this machine, give ZooKeeper's zoo.cfg to --prepare", configPath)
	case !found:
		return nil, ErrNotInPlace
	}
	p, err := newPlan(ctx, Options{OldConfig: old.ConfigPath, Config: PackageConfig})
	if err != nil {
		return nil, err
	}
	return p.record.survey(ctx, p.config)
}

// isUnused reports whether the server of a zoo.cfg has no data.
func isUnused(configPath string) bool {
	c, err := config.LoadPartial(configPath)
	return err == nil && !exists(c.StateDir())
}

// oldServerFor returns the ZooKeeper that runs with a zoo.cfg or, for the package's zoo.cfg, the only one on this machine.
func oldServerFor(configPath string) (zkprocess.Server, bool) {
	if all := zkprocess.Servers(); configPath == PackageConfig && len(all) == 1 {
		return all[0], true
	}
	return zkprocess.Find(configPath)
}

func askPeers(ctx context.Context, c *config.Config) ([]apache.Peer, error) {
	client, err := actors.NewPeerClient(c)
	if err != nil {
		return nil, err
	}
	defer client.Dialer.Resolver.Close()
	return apache.AskPeers(ctx, client, c), nil
}

func (r *record) survey(ctx context.Context, c *config.Config) (*Report, error) {
	peers, err := askPeers(ctx, c)
	if err != nil {
		return nil, err
	}
	local, err := r.localMachine(ctx, c)
	if err != nil {
		return nil, err
	}
	machines := append(make([]Machine, len(peers)), local)
	var asking sync.WaitGroup
	for i, p := range peers {
		asking.Go(func() { machines[i] = remoteMachine(ctx, c, p) })
	}
	asking.Wait()
	for i, m := range machines { // only the leader listens on its quorum port
		if line, _ := c.List().Server(m.ID); m.OldMode == apache.ModeHidden && isOpen(ctx, line.Host, line.QuorumPort-r.QuorumOffset) {
			machines[i].OldMode = "leader"
		}
	}
	slices.SortFunc(machines, func(a, b Machine) int { return cmp.Compare(a.ID, b.ID) })
	return newReport(machines, r.commands(c.File)), nil
}

func address(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }

func isOpen(ctx context.Context, host string, port int) bool {
	open, err := apache.IsPortOpen(ctx, address(host, port))
	return open && err == nil
}

func (m Machine) notReady(format string, args ...any) Machine {
	m.Stage = NotReady
	m.Problem = output.EscapeForTerminal(fmt.Sprintf(format, args...))
	return m
}

// withTroupe returns the state of a machine on which Troupe runs.
func (m Machine) withTroupe(follows bool, progress peermsg.InPlaceProgress) Machine {
	m.OldMode = progress.OldServerMode
	switch {
	case m.OldMode == "":
		return m.notReady("ZooKeeper has not joined its ensemble again: wait, restart it if it is stopped, or see its log")
	case !follows:
		return m.notReady("Troupe does not follow the old leader yet: wait, or see 'troupe status' there")
	case !progress.HasClientPorts:
		return m.notReady("Troupe does not listen on all of ZooKeeper's former client ports: correct its zoo.cfg")
	}
	m.Stage = Done
	return m
}

func (r *record) localMachine(ctx context.Context, c *config.Config) (Machine, error) {
	m := Machine{ID: c.MyID, Host: c.Self().Host, IsLocal: true, Stage: ToDo}
	next := r.commands(c.File)
	if IsPrepared(c.File) {
		m.Stage = Prepared
		known, stateErr := metadata.LoadMigrationState(c.DataDir, nil)
		_, runs, err := daemon.LockHolderIgnoringKilled(c.DataDir)
		if err := errors.Join(stateErr, err); err != nil {
			return m, err
		}
		other := r.otherOldConfig(ctx, c)
		runs = runs && !r.oldServerHasClientPort() // a Troupe that was started too early waits for that port, and exits
		var mode state.Role
		if runs {
			mode, _ = daemon.ServerMode(ctx, c) // none while it does not serve
		}
		switch progress := r.Inspect(ctx, c); {
		case known.CutoverZxid != 0 && !runs && r.oldServerHasClientPort():
			return m, fmt.Errorf("ZooKeeper has its client port again, and Troupe's data are from an earlier cutover: to migrate again, "+
				"move %s away, and run 'troupe takeover --undo' on each machine first", dataDirs(c))
		case known.CutoverZxid != 0:
			m.Stage = TakenOver
			return m, nil
		case mode == state.RoleLeader, mode == state.RoleFollower:
			m.Stage = TakenOver
			return m, CheckHasMigrated(ctx, c)
		case other != "":
			return m.notReady("ZooKeeper has restarted with %s, and not with the prepared file: run '%s'. %s", other, r.undoCommand(c.File), ifGenerated), nil
		case !r.isOldConfigClosed():
			return m.notReady("%s does not have the loopback port, so ZooKeeper would take the client port at its next start: run '%s'. %s",
				r.OldConfig, next.prepare, ifGenerated), nil
		case len(c.Follow) == 0:
			return m.notReady("until the cutover, %s needs the line follow=%s: put it back, and restart Troupe if it runs", c.File, r.Follow), nil
		case runs:
			return m.withTroupe(mode == state.RoleObserver, progress), nil
		case progress.OldServerMode != "":
			m.OldMode = progress.OldServerMode
			return m.notReady("no server has the client port: run '%s'", next.startTroupe), nil
		}
	}
	if m.OldMode = apache.AskServer(ctx, c, address(daemon.ClientAddress(c)), c.Secure.Only).Mode; m.OldMode == "" {
		return m.notReady("neither ZooKeeper nor Troupe serves: wait, or start them"), nil
	}
	return m, nil
}

// isOldConfigClosed notices if a configuration management has put ZooKeeper's file back.
func (r *record) isOldConfigClosed() bool {
	lines, err := config.ReadProperties(r.OldConfig)
	old := settings(config.ApacheSettings(lines, nil, ""))
	return err == nil && old.value("clientPort")+old.value("secureClientPort") == strconv.Itoa(r.ClosedPort)
}

// oldServerHasClientPort reports whether ZooKeeper listens on one of its original client ports.
func (r *record) oldServerHasClientPort() bool {
	old, runs := zkprocess.Find(r.OldConfig)
	return runs && slices.ContainsFunc(r.ClientAddrs, func(address string) bool {
		_, digits, _ := net.SplitHostPort(address) // Prepare has joined it
		port, err := strconv.Atoi(digits)
		return err == nil && ports.IsListening(old.PID, port)
	})
}

func remoteMachine(ctx context.Context, c *config.Config, p apache.Peer) Machine {
	m := Machine{ID: p.Line.ID, Host: p.Line.Host, Stage: ToDo}
	switch {
	case p.HasSeenCutover():
		m.Stage = TakenOver
		return m
	case p.Err == nil, errors.Is(p.Err, apache.ErrNoProgress):
		return m.withTroupe(p.Phase == peermsg.MigrationFollowing, p.InPlace)
	}
	var answer apache.ServerAnswer
	port := clientPortOf(c, p.Line)
	if port.number != 0 {
		answer = apache.AskServer(ctx, c, address(port.host, port.number), port.isTLS)
	}
	switch {
	case answer.IsTroupe || !p.IsDown():
		return m.notReady("Troupe's quorum port %s cannot be used (%v): the firewall must allow it, and all machines need the same --quorum-port",
			p.Line.QuorumAddress(), p.Err)
	case answer.Mode != "":
		m.OldMode = answer.Mode
	case port.isGuess && isOpen(ctx, p.Line.Host, p.Line.ElectionPort):
		m.OldMode = apache.ModeHidden
	default:
		return m.notReady("neither ZooKeeper nor Troupe serves clients at the expected port: wait, or run the dry run there")
	}
	return m
}

// clientPort is where another member serves clients.
type clientPort struct {
	host    string
	number  int // 0 if it is not known
	isTLS   bool
	isGuess bool // silence there says nothing about the member
}

// clientPortOf takes a member's port from its line, or else assumes that it is configured like this server.
func clientPortOf(c *config.Config, s membership.Server) clientPort {
	hasOnlyLocalPlaintext := c.Secure.Port != 0 && membership.IsLoopback(c.ClientAddress)
	port := clientPort{host: s.Host, isTLS: c.Secure.Only || hasOnlyLocalPlaintext}
	listed, own := config.Binding{Address: s.ClientAddress, Port: s.ClientPort}, c.ClientPortBinding()
	if port.isTLS {
		listed, own = config.Binding{Address: s.SecureAddress, Port: s.SecurePort}, c.TLSClientBinding()
	}
	switch {
	case listed.Port != 0:
		port.number = listed.Port
		if !membership.IsWildcard(listed.Address) && !membership.IsLoopback(listed.Address) {
			port.host = listed.Address
		}
	case s.Host == c.Self().Host:
		port.isGuess = true
	default:
		port.number = own.Port
		port.isGuess = !membership.IsWildcard(own.Address) && !membership.SameHost(own.Address, c.Self().Host)
	}
	return port
}

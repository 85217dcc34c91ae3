package mesh

import (
	"errors"
	"fmt"
	"time"

	"troupe/bench/servers"
	"troupe/bench/servers/lan"
)

// Spec describes an ensemble.
type Spec struct {
	// EnsembleSpec has the settings that all servers have in common.
	servers.EnsembleSpec
	// PerServerConfig, if not nil, returns extra zoo.cfg lines for the server with that index. They replace lines with
	// the same key.
	PerServerConfig func(server int) []string
	// AdjustSpec, if not nil, modifies a server's ServerSpec before each start.
	AdjustSpec func(server int, spec *servers.ServerSpec)
	// Partitionable enables the methods that partition servers. The servers then reach each other through proxies or,
	// if LAN is not nil, over that network, where server.N is host N. Ensemble.Kill closes the LAN.
	Partitionable bool
	LAN           *lan.LAN
	// HostOffset is added to the numbers of the servers' hosts, for a second ensemble on one LAN.
	HostOffset int
	// RoundTrip is the round-trip time that the proxies add between any two servers.
	RoundTrip time.Duration
	// VariableDelay enables SetExtraDelay.
	VariableDelay bool
	// ProxySourceAddr is the source address of the proxies' connections, to simulate a service mesh; 127.0.0.1 if
	// empty.
	ProxySourceAddr string
	// SecondAddressHost, if not empty, is the host of every server's second address, which has no proxy. It requires
	// multiAddress.enabled.
	SecondAddressHost string
	// ServerIDs has the N of each server.N line; 1, 2 and so on if nil.
	ServerIDs []int64
}

// Ensemble is a group of server processes, and the network between them. Only one goroutine at a time may call the
// methods that modify it.
type Ensemble struct {
	*servers.Ensemble
	spec    Spec
	members []servers.Member
	gates   [][]*partitionGate
	links   [][][2]*proxyLink // proxies by source and destination server: one for the quorum port, one for the election port
}

// New chooses ports, writes the myid files and starts the proxies, but no server.
func New(spec Spec) (_ *Ensemble, err error) {
	e := &Ensemble{spec: spec}
	e.members, err = spec.members()
	if err != nil {
		return nil, err
	}
	layout := servers.EnsembleLayout{Members: e.members, AdjustSpec: e.configureServer}
	if spec.Partitionable && spec.LAN == nil {
		layout.PeerAddress, err = e.proxiedEntry, e.startProxies()
	}
	if err == nil {
		e.Ensemble, err = servers.NewEnsemble(spec.EnsembleSpec, layout)
	}
	if err != nil {
		return nil, errors.Join(err, e.close())
	}
	return e, nil
}

// members assigns each server its id, addresses and ports.
func (spec *Spec) members() (all []servers.Member, err error) {
	n := spec.Servers + spec.Observers
	if spec.LAN == nil {
		all, err = servers.LoopbackMembers(n)
	} else {
		for i := range n { // each LAN host uses ZooKeeper's default ports
			all = append(all, servers.Member{ID: int64(i) + 1, Host: lan.IP(spec.hostOf(i)), ClientPort: 2181, QuorumPort: 2888, ElectionPort: 3888})
		}
	}
	for i := range all {
		m := &all[i]
		if spec.ServerIDs != nil {
			m.ID = spec.ServerIDs[i]
		}
		if spec.SecondAddressHost != "" {
			m.ExtraAddresses = fmt.Sprintf("|%s:%d:%d", spec.SecondAddressHost, m.QuorumPort, m.ElectionPort)
		}
	}
	return all, err
}

// hostOf returns the number of a server's host on the LAN.
func (spec *Spec) hostOf(server int) int { return spec.HostOffset + server + 1 }

// configureServer gives a server its individual zoo.cfg lines and, on a LAN, its network namespace.
func (e *Ensemble) configureServer(server int, spec *servers.ServerSpec) {
	if e.spec.PerServerConfig != nil {
		spec.Config = servers.MergeConfig(spec.Config, e.spec.PerServerConfig(server))
	}
	if e.spec.LAN != nil {
		spec.EnterNamespace = func() error { return e.spec.LAN.Enter(e.spec.hostOf(server)) }
	}
	if e.spec.AdjustSpec != nil {
		e.spec.AdjustSpec(server, spec)
	}
}

// proxiedEntry returns a server's entry with the ports replaced by those of the proxies through which another server reaches
// it.
func (e *Ensemble) proxiedEntry(from, to int) servers.Member {
	m := e.members[to]
	m.QuorumPort, m.ElectionPort = e.links[from][to][0].Addr().Port, e.links[from][to][1].Addr().Port
	return m
}

// Addrs returns the client addresses of all servers, rotated so that the server with the given index comes first.
func (e *Ensemble) Addrs(first int) []string {
	var all []string
	for i := range e.Servers {
		all = append(all, e.Addr((first+i)%len(e.Servers)))
	}
	return all
}

// Kill kills all servers, reaps them, closes the proxies or the LAN, and gives the ports back. The ensemble cannot be
// started again.
func (e *Ensemble) Kill() error { return errors.Join(e.Ensemble.Kill(), e.close()) }

func (e *Ensemble) close() error {
	var errs []error
	for _, row := range e.links {
		for _, pair := range row {
			for _, l := range pair {
				if l != nil {
					errs = append(errs, l.Close())
				}
			}
		}
	}
	e.links = nil
	if e.spec.LAN != nil {
		errs = append(errs, e.spec.LAN.Close())
		e.spec.LAN = nil
	}
	for _, m := range e.members {
		servers.ReleasePorts(m.ClientPort, m.QuorumPort, m.ElectionPort)
	}
	return errors.Join(errs...)
}

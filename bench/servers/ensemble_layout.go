package servers

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Member is a server's id and addresses in an ensemble.
type Member struct {
	ID                                   int64 // the N of its line server.N
	Host                                 string
	ClientPort, QuorumPort, ElectionPort int    // the server's client, quorum and election ports
	ExtraAddresses                       string // further addresses for its server.N line, as "|host:port:port"
}

// EnsembleLayout has the addresses of an ensemble's servers, and their individual settings. Servers are identified by their
// index in Members.
type EnsembleLayout struct {
	Members []Member
	// PeerAddress, if not nil, returns the address at which one server (the first index) reaches another (the second).
	PeerAddress func(from, to int) Member
	// AdjustSpec, if not nil, modifies a server's ServerSpec before it is started.
	AdjustSpec func(server int, spec *ServerSpec)
}

// LoopbackMembers returns n members on loopback, with ids from 1, and reserves their ports.
func LoopbackMembers(n int) (members []Member, err error) {
	ports, err := ReserveFreePorts(3 * n)
	for own := range slices.Chunk(ports, 3) {
		members = append(members, Member{ID: int64(len(members)) + 1, Host: "127.0.0.1", ClientPort: own[0], QuorumPort: own[1], ElectionPort: own[2]})
	}
	return members, err
}

// Dir is the directory with a server's zoo.cfg, data and server.log.
func (e *Ensemble) Dir(server int) string {
	return filepath.Join(e.spec.Dir, fmt.Sprintf("server.%d", server+1))
}

// Addr is a server's client address. It is known before the server is started.
func (e *Ensemble) Addr(server int) string {
	m := &e.layout.Members[server]
	return net.JoinHostPort(m.Host, strconv.Itoa(m.ClientPort))
}

// ServerSpec returns the ServerSpec with which a server is started.
func (e *Ensemble) ServerSpec(server int) ServerSpec {
	all, m := &e.spec, &e.layout.Members[server]
	lines := []string{fmt.Sprintf("clientPort=%d", m.ClientPort), "initLimit=10", "syncLimit=5"}
	if server >= all.Servers {
		lines = append(lines, "peerType=observer")
	}
	for other := range e.layout.Members {
		lines = append(lines, e.line(server, other))
	}
	spec := ServerSpec{Kind: all.Kind, Dir: e.Dir(server), Config: MergeConfig(lines, all.Config), Host: m.Host, Binary: all.Binary,
		Args: all.Args, Env: all.Env, ClassPath: all.ClassPath, JVMHeap: all.JVMHeap, EnterNamespace: all.EnterNamespace}
	for _, line := range all.Config { // a removal also concerns the lines that ServerSpec generates
		if _, value, found := strings.Cut(line, "="); found && value == "" {
			spec.Config = append(spec.Config, line)
		}
	}
	if e.layout.AdjustSpec != nil {
		e.layout.AdjustSpec(server, &spec)
	}
	return spec
}

// line returns the server.N line for one server (the second index) as it appears in the zoo.cfg of another (the first).
func (e *Ensemble) line(in, server int) string {
	m, role := e.layout.Members[server], "participant"
	if e.layout.PeerAddress != nil && in != server {
		m = e.layout.PeerAddress(in, server)
	}
	if server >= e.spec.Servers {
		role = "observer"
	}
	return fmt.Sprintf("server.%d=%s:%d:%d:%s%s", m.ID, m.Host, m.QuorumPort, m.ElectionPort, role, m.ExtraAddresses)
}

// writeMyID writes a server's myid.
func (e *Ensemble) writeMyID(server int) error {
	if err := makeDirectory(e.Dir(server)); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(e.Dir(server), "data", "myid"), fmt.Appendln(nil, e.layout.Members[server].ID), 0o644); err != nil {
		return fmt.Errorf("write myid: %w", err)
	}
	return nil
}

// Wipe removes all data of a server, which must not run, except for its myid.
func (e *Ensemble) Wipe(server int) error {
	if err := os.RemoveAll(filepath.Join(e.Dir(server), "data")); err != nil {
		return fmt.Errorf("wipe server.%d: %w", server+1, err)
	}
	return e.writeMyID(server)
}

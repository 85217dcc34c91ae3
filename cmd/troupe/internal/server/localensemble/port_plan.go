package localensemble

import (
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"

	"troupe/cmd/troupe/internal/cmdutil/output"
)

const (
	// portStep is the distance between a server's client, quorum, election and admin ports. It also limits the number
	// of servers, since consecutive servers have consecutive ports.
	portStep = 100
	host     = "127.0.0.1"
)

// Plan describes the servers to run.
type Plan struct {
	Dir               string // created if it does not exist
	Voters, Observers int    // Voters is the number of voters
	// BasePort is the client port of server 1, and BasePort+1 that of server 2. The quorum
	// port of each is 100 higher, the election port 200, and the admin port 300.
	BasePort int
}

// member is one server of a plan.
type member struct {
	id                              int
	observer                        bool
	client, quorum, election, admin int // ports
	dir                             string
}

func (p Plan) check() error {
	n := p.Voters + p.Observers
	switch {
	case p.Voters < 1 || p.Observers < 0:
		return output.Usagef("--servers must be at least 1 and --observers at least 0; got %d and %d", p.Voters, p.Observers)
	case n > portStep:
		return output.Usagef("%d servers are too many for one machine; want %d at most", n, portStep)
	case p.BasePort < 1 || p.BasePort+4*portStep > 65535:
		return output.Usagef("base port %d is out of range: want one from 1 to %d, because the ensemble also uses ports up to %d above the base port",
			p.BasePort, 65535-4*portStep, 4*portStep)
	}
	return nil
}

// members lists the servers, voters first. Their directories are absolute paths.
func (p Plan) members() ([]member, error) {
	dir, err := filepath.Abs(p.Dir)
	if err != nil {
		return nil, fmt.Errorf("cannot resolve the path given with --dir: %w", err)
	}
	var list []member
	for i := range p.Voters + p.Observers {
		port := p.BasePort + i
		list = append(list, member{id: i + 1, observer: i >= p.Voters, client: port, quorum: port + portStep,
			election: port + 2*portStep, admin: port + 3*portStep, dir: serverDir(dir, i+1)})
	}
	return list, nil
}

func serverDir(ensembleDir string, id int) string {
	return filepath.Join(ensembleDir, fmt.Sprint("server.", id))
}

func (m member) name() string     { return fmt.Sprintf("server.%d", m.id) }
func (m member) addr() string     { return net.JoinHostPort(host, strconv.Itoa(m.client)) }
func (m member) config() string   { return filepath.Join(m.dir, "zoo.cfg") }
func (m member) dataDir() string  { return filepath.Join(m.dir, "data") }
func (m member) logFile() string  { return filepath.Join(m.dir, "server.log") }
func (m member) myIDFile() string { return filepath.Join(m.dataDir(), "myid") }

// line returns the server's line in every zoo.cfg.
func (m member) line() string {
	line := fmt.Sprintf("%s=%s:%d:%d", m.name(), host, m.quorum, m.election)
	if m.observer {
		line += ":observer"
	}
	return line + ";" + m.addr() // servers on one host cannot guess each other's client ports
}

// zooCfg returns the text of a server's zoo.cfg.
func (m member) zooCfg(all []member, secretFile string) string {
	// A backslash begins an escape in a zoo.cfg.
	path := func(p string) string { return strings.ReplaceAll(p, `\`, `\\`) }
	lines := []string{
		"# Written by 'troupe ensemble', which keeps your changes.",
		"tickTime=2000",
		"initLimit=10",
		"syncLimit=5",
		"dataDir=" + path(m.dataDir()),
		"clientPort=" + strconv.Itoa(m.client),
		"clientPortAddress=" + host,
		"quorumSecretFile=" + path(secretFile),
		"admin.serverAddress=" + host,
		"admin.serverPort=" + strconv.Itoa(m.admin),
	}
	for _, other := range all {
		lines = append(lines, other.line())
	}
	return strings.Join(lines, "\n") + "\n"
}

// checkPortsFree returns an error with the ports that the servers need and that are in use.
func checkPortsFree(all []member) error {
	var taken []string
	for _, m := range all {
		for _, port := range []int{m.client, m.quorum} {
			l, err := net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(port)))
			if err == nil {
				err = l.Close()
			}
			if err != nil {
				taken = append(taken, strconv.Itoa(port))
			}
		}
	}
	if len(taken) == 0 {
		return nil
	}
	n := len(all) - 1
	return fmt.Errorf("cannot start the local ensemble, because these ports are taken on %s: %s; "+
		"choose another --base-port: with base port P, the servers listen on P to P+%d and P+%d to P+%d", host,
		strings.Join(taken, ", "), n, portStep, portStep+n)
}

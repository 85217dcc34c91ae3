package production

import (
	"cmp"
	"context"
	crand "crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/internal/history"
	"troupe/bench/internal/mesh"
	"troupe/bench/relay"
	"troupe/bench/servers"
	"troupe/bench/servers/lan"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	// SpareMachines is the number of machines that run a server only during a procedure.
	SpareMachines = 2
	// sites is the number of equal sets of machines. One serves, and the other is the standby.
	sites = 2
	// relayUser is the SASL user of the harness's own clients, if the servers require one. It has AppPassword too.
	relayUser = "relay"
	// clientCertificate is the file with the key and the certificate that all clients share.
	clientCertificate = "client.pem"
)

// Deployment has the machines of one site of the workload "production", and their files. Machines are numbered from 0: first
// those of the ensemble, then the spares. Between two steps, exactly the machines of one site's ensemble run.
type Deployment struct {
	*mesh.Ensemble
	Options        *Options
	Network        *lan.LAN
	hostOffset     int // see LANHost
	OtherSite      *Deployment
	Spares         map[int]*servers.Server  // the running servers of spare machines
	RolledBack     map[int]bool             // the machines that have the previous release
	secret         string                   // the quorum secret, unless there are certificates
	quorumCA       *chaos.CA                // nil if there is a quorum secret
	MaxClientCnxns int                      // changes with each reload, to show that the reload has had an effect
	PrintedLines   map[wire.ServerID]string // the server.N lines that the membership commands have printed
	relays         []*relay.Server          // see startTLSRelay
	logOffsets     map[int]int64            // how far each machine's log has been checked
	growth         growthTracker
}

func newDeployment(o *Options) *Deployment {
	return &Deployment{Options: o, Spares: make(map[int]*servers.Server), RolledBack: make(map[int]bool), MaxClientCnxns: 1000,
		PrintedLines: make(map[wire.ServerID]string), logOffsets: make(map[int]int64), growth: make(growthTracker)}
}

// Hosts implements chaos.Sites.
func (d *Deployment) Hosts() int {
	return sites * (d.Options.Voters + d.Options.Observers + SpareMachines)
}

func (d *Deployment) machineCount() int { return len(d.Servers) + SpareMachines }

func (d *Deployment) FirstSpare() int { return len(d.Servers) }

func (d *Deployment) File(machine int, name string) string {
	return filepath.Join(d.Dir(machine), name)
}

func (d *Deployment) ZooCfg(machine int) string { return d.File(machine, "zoo.cfg") }

// sharedFile returns the path of a file that all machines can read.
func (d *Deployment) sharedFile(name string) string { return filepath.Join(d.Options.Dir, name) }

// InstallSites sets this site up with an ensemble, and a standby site like it.
func (d *Deployment) InstallSites(e *mesh.Ensemble, spec mesh.Spec) error {
	d.Ensemble = e
	standby := newDeployment(d.Options)
	standby.hostOffset = d.machineCount()
	spec.Dir = d.sharedFile("standby")
	spec.HostOffset = standby.hostOffset
	spec.AdjustSpec = standby.Configure
	if slices.Contains(d.Options.Faults, FailOver) {
		if err := d.Options.stuckFaults.MountVolumes(spec.Dir); err != nil {
			return err
		}
	}
	var err error
	standby.Ensemble, err = mesh.New(spec)
	if err != nil {
		return err
	}
	d.OtherSite = standby
	standby.OtherSite = d
	clientCA, err := chaos.NewCA()
	if err != nil {
		return err
	}
	// Without a quorum secret, the backup needs the super user to fail over to another member.
	jaas := fmt.Sprintf("Server {\n org.apache.zookeeper.server.auth.DigestLoginModule required\n user_super=%q\n user_%s=%q\n user_%s=%[3]q;\n};\n",
		superSASLPassword, operator.AppUser, operator.AppPassword, relayUser)
	grants := fmt.Sprintf("/ rw sasl:%s\n/ rw sasl:%s\nend\n", operator.AppUser, relayUser) // the checks read the whole tree
	return errors.Join(d.installHostsFile(),
		chaos.InstallStore(d.sharedFile("grants"), []byte(grants)),
		chaos.InstallStore(d.sharedFile("jaas.conf"), []byte(jaas)),
		chaos.InstallStore(d.sharedFile("client-ca.pem"), clientCA.CertificatePEM()),
		clientCA.IssueTo(0, d.sharedFile(clientCertificate)),
		d.install(spec.LAN, clientCA),
		standby.install(spec.LAN, clientCA))
}

// CloseSites ends what InstallSites has started. The ensemble that it was given, and the LAN, belong to its caller.
func (d *Deployment) CloseSites() error {
	if d.OtherSite == nil {
		return nil
	}
	return errors.Join(d.closeRelays(), d.OtherSite.closeRelays(), d.OtherSite.Ensemble.Ensemble.Kill())
}

// install writes the credentials of this site's machines.
func (d *Deployment) install(network *lan.LAN, clientCA *chaos.CA) error {
	d.Network = network
	err := d.OnAllMachines(func(machine int) error { return clientCA.IssueTo(d.LANHost(machine), d.File(machine, "server.pem")) })
	if err == nil && d.Options.Profile.TLSPortOnly {
		err = d.OnAllMachines(func(machine int) error { return d.startTLSRelay(machine, clientCA) })
	}
	if err != nil {
		return err
	}
	phases, err := d.NewQuorumCredentials()
	for _, phase := range phases {
		err = errors.Join(err, d.OnAllMachines(phase))
	}
	return err
}

func (d *Deployment) OnAllMachines(do func(machine int) error) (err error) {
	for machine := range d.machineCount() {
		err = errors.Join(err, do(machine))
	}
	return err
}

// NewQuorumCredentials creates a CA or a quorum secret, and returns the phases of the rotation to it: a machine accepts the
// new credentials, uses them, and stops accepting the old ones.
func (d *Deployment) NewQuorumCredentials() ([]func(machine int) error, error) {
	if !d.Options.TLS {
		next := crand.Text() + crand.Text()
		old := d.secret
		d.secret = next
		return []func(int) error{
			func(m int) error { return chaos.InstallStore(d.File(m, "secret.accept"), []byte(next+"\n"+old)) },
			func(m int) error { return chaos.InstallStore(d.File(m, "secret"), []byte(next)) },
			func(m int) error { return chaos.InstallStore(d.File(m, "secret.accept"), nil) },
		}, nil
	}
	next, err := chaos.NewCA()
	if err != nil {
		return nil, err
	}
	old := cmp.Or(d.quorumCA, next)
	d.quorumCA = next
	return []func(int) error{
		func(m int) error {
			return chaos.InstallStore(chaos.TrustStore(d.Dir(m)), slices.Concat(old.CertificatePEM(), next.CertificatePEM()))
		},
		func(m int) error { return next.IssueTo(d.LANHost(m), chaos.KeyStore(d.Dir(m))) },
		func(m int) error { return chaos.InstallStore(chaos.TrustStore(d.Dir(m)), next.CertificatePEM()) },
	}, nil
}

// Configure turns the specification of a plain member into that of the server on one of the ensemble's machines.
func (d *Deployment) Configure(machine int, spec *servers.ServerSpec) {
	d.configureMachine(machine, spec)
	if profile := d.Options.Profile; !profile.SelfManaged {
		d.listMembers(spec, machine, wire.ServerID(machine+1), machine < profile.Voters)
	}
}

// configureMachine is Configure without the server.N lines.
func (d *Deployment) configureMachine(machine int, spec *servers.ServerSpec) {
	profile := d.Options.Profile
	spec.Dir = d.Dir(machine)
	spec.Host = d.ipOf(machine)
	spec.Port = plainPort
	spec.Output = d.Options.ServerOutput()
	spec.FaultSocket = d.Options.UsesFaultSocket()
	spec.EnterNamespace = func() error { return d.enter(machine) }
	spec.Env = []string{fmt.Sprintf("GOMEMLIMIT=%dMiB", profile.MemoryLimitMiB)}
	if d.RolledBack[machine] {
		spec.Binary = d.Options.PreviousBinary
	}
	lines := []string{
		fmt.Sprint("snapCount=", profile.SnapCount),
		fmt.Sprint("jute.maxbuffer=", profile.MaxRequestBytes),
		// The sessions of killed commands must expire before the final trees are read.
		fmt.Sprint("maxSessionTimeout=", history.SessionTimeout.Milliseconds()),
		fmt.Sprint("audit.enable=", profile.Audit),
		fmt.Sprint("readonlymode.enabled=", profile.ReadOnlyMode),
		fmt.Sprint("localSessionsEnabled=", profile.LocalSessions),
		fmt.Sprint("localSessionsUpgradingEnabled=", profile.LocalSessions),
		"scrub.interval=20000",
		d.ConnectionLimitLine(),
	}
	if profile.QuorumTLS {
		lines = append(lines, chaos.TLSLines(spec.Dir)...)
	} else {
		lines = append(lines, "quorumSecretFile="+d.File(machine, "secret"), "quorumSecretAcceptFile="+d.File(machine, "secret.accept"))
	}
	lines = append(lines, d.clientPortLines(machine)...)
	if profile.SASL {
		lines = append(lines, "superUser=super", "java.security.auth.login.config="+d.sharedFile("jaas.conf"))
	}
	if profile.Grants {
		lines = append(lines, "authProvider.grants="+d.sharedFile("grants"), "enforceQuota=true")
	}
	if profile.Prometheus {
		lines = append(lines, "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider")
	}
	if profile.SelfManaged {
		var hosts []string
		for member := range d.Servers {
			hosts = append(hosts, d.HostOf(member))
		}
		spec.Config = slices.DeleteFunc(spec.Config, IsMembershipLine)
		lines = append(lines, "ensemble.servers="+strings.Join(hosts, ","), fmt.Sprint("ensemble.size=", len(hosts)))
	}
	spec.Config = servers.MergeConfig(servers.MergeConfig(spec.Config, lines), d.Options.ExtraConfig)
}

func (d *Deployment) ConnectionLimitLine() string {
	return fmt.Sprint("maxClientCnxns=", d.MaxClientCnxns)
}

func IsMembershipLine(line string) bool {
	prefixes := []string{"server.", "ensemble.", "peerType=", "reconfigEnabled="}
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(line, prefix) })
}

// recipeFlags returns the flags with which the recipe commands connect.
func (d *Deployment) recipeFlags() []string {
	scheme := "digest"
	if d.Options.Profile.SASL {
		scheme = "sasl"
	}
	flags := []string{"--auth", scheme + ":" + operator.AppUser + ":" + operator.AppPassword}
	if d.Options.Profile.ClientTLS || d.Options.Profile.RequireClientAuth {
		flags = append(flags, "--tls-ca", d.sharedFile("client-ca.pem"))
	}
	if d.Options.Profile.RequireClientAuth {
		flags = append(flags, "--tls-cert", d.sharedFile(clientCertificate))
	}
	return flags
}

// superSASLPassword differs from the password of the digest scheme, so that a command cannot pass with the wrong scheme.
const superSASLPassword = "super-password"

// SuperAuth returns the environment with which a command authenticates as the super user.
func (d *Deployment) SuperAuth() string {
	if d.Options.Profile.RequireClientAuth {
		return "TROUPE_AUTH=sasl:super:" + superSASLPassword
	}
	return "TROUPE_AUTH=digest:" + chaos.Superuser
}

// EmptySpare erases the disk of a spare machine, and returns the specification of a server on it.
func (d *Deployment) EmptySpare(machine int) (servers.ServerSpec, error) {
	spec := d.ServerSpec(0)
	d.configureMachine(machine, &spec)
	return spec, os.RemoveAll(d.File(machine, "data"))
}

// DeploySpare starts an empty server on a spare machine. Only a static ensemble uses the id and the role.
func (d *Deployment) DeploySpare(ctx context.Context, machine int, id wire.ServerID, isVoter bool) error {
	spec, err := d.EmptySpare(machine)
	if err != nil {
		return err
	}
	spec.WaitOnlyForPort = true
	if !d.Options.Profile.SelfManaged {
		d.listMembers(&spec, machine, id, isVoter)
		if err := chaos.InstallStore(d.File(machine, "data/myid"), fmt.Appendln(nil, id)); err != nil {
			return err
		}
	}
	server, err := servers.Start(ctx, spec)
	if err == nil {
		d.Spares[machine] = server
	}
	return err
}

func (d *Deployment) KillSpares() (err error) {
	for _, server := range d.Spares {
		err = errors.Join(err, server.Kill())
	}
	clear(d.Spares)
	return err
}

// WithSession repeats an attempt, each time in a new session of the super user, until it succeeds.
func (d *Deployment) WithSession(ctx context.Context, attempt func(context.Context, *client.Conn) error) error {
	ctx, cancel := context.WithTimeout(ctx, d.Options.RecoveryTimeout)
	defer cancel()
	first := 0
	return chaos.RetryUntil(ctx, func() error {
		first++
		conn, err := operator.DialAs(ctx, chaos.Superuser, d.Addrs(first)...)
		if err != nil {
			return err
		}
		defer operator.CloseSession(ctx, conn)
		return attempt(ctx, conn)
	})
}

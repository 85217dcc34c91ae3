package chaos

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"troupe/bench/checks"
	"troupe/bench/servers"
	"troupe/bench/servers/lan"
)

const chaosHelp = `Inject faults into an ensemble of real processes, and check what its clients have seen.

  troupe chaos                                faults in random order, for a minute
  troupe chaos --faults all --tls --observers 1
  troupe chaos --servers 5 --for 10m --faults kill-leader,isolate-leader --seed 42
  troupe chaos --target apache --faults kill-leader,kill-follower
  troupe chaos --target troupe,apache --rounds 5 --for 2m
  troupe chaos --workload recipes --for 3m    competing holders of 'troupe lock'
  troupe chaos --workload production --for 1h --seed 7
  troupe chaos --faults hang-disk,block-output --for 5m    one partly stuck server
  troupe chaos --list                         list all faults and checks

The command starts the servers, each as a process. If this machine allows network
namespaces (this needs root's rights or unprivileged user namespaces, and
/dev/net/tun), they have a network of their own, which can lose and delay packets.
Sessions on all servers read and write all the time. Their requests and the replies
are checked at the end. The same seed, faults and time make the same plan.

With --workload recipes, several client machines run 'troupe lock', 'register' and
'mirror' as processes instead, and faults also hit those machines.

With --workload production, the seed also draws a production-like configuration.
Both kinds of clients and a continuous backup run, and an operator performs the
manual's procedures during the faults. This workload needs network namespaces.

The faults hang-disk, block-output and stall-actor leave one server partly stuck,
and slow-link and slow-actor partly slow. The seed draws the server's role,
whether the ensemble is quiet or busy, and whether a healthy server is restarted
meanwhile; --stuck narrows that draw.

The last line is the verdict, PASSED or FAILED, and ends with the run's directory.
A run that passes leaves only its report there. One that fails also leaves the
history of all requests, and the servers' logs and data; so does any run with
--keep. Ctrl-C stops all servers, and leaves only their logs. The exit status is 1
if a check is violated, or if the run fails or is interrupted.`

// New is the command "troupe chaos".
func New() *cobra.Command {
	o := Defaults()
	faults := make([]string, 0, len(o.Faults))
	for _, f := range o.Faults {
		faults = append(faults, string(f))
	}
	o.leftOut = new(omissions)
	list, network := false, autoNetwork
	runs := series{targets: []string{o.Target}, rounds: 1}
	cmd := &cobra.Command{
		Use:          "chaos",
		Short:        "Inject faults into an ensemble and check the clients' histories",
		Long:         chaosHelp,
		Args:         cobra.NoArgs,
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if list {
				return printList(cmd.OutOrStdout())
			}
			if err := selectNetwork(&o, Network(network)); err != nil {
				return err
			}
			o.Faults, o.faultsNamed = nil, cmd.Flags().Changed("faults")
			for _, f := range faults {
				o.Faults = append(o.Faults, Fault(f))
			}
			switch {
			case !slices.Contains([]string{RequestsWorkload, RecipesWorkload, ProductionWorkload}, o.Workload):
				return fmt.Errorf("workload %q: want requests, recipes or production", o.Workload)
			case slices.Equal(faults, []string{"all"}):
				o.Faults, o.faultsNamed = allFaultNames(o.Workload), false
			case o.Workload == RecipesWorkload && !o.faultsNamed:
				o.Faults = defaultRecipeFaults
			case o.Workload == ProductionWorkload && !o.faultsNamed:
				o.Faults = allFaultNames(o.Workload)
			}
			return runs.run(cmd, o)
		},
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.StringSliceVar(&runs.targets, "target", runs.targets, "troupe, apache, or both in turn")
	fs.StringVar(&o.Workload, "workload", o.Workload, "requests, recipes or production")
	fs.IntVar(&runs.rounds, "rounds", runs.rounds, "runs of each target, with consecutive seeds")
	fs.IntVar(&o.Voters, "servers", o.Voters, "number of voters")
	fs.IntVar(&o.Observers, "observers", 0, "number of observers")
	fs.BoolVar(&o.TLS, "tls", false, "the servers authenticate each other with certificates")
	fs.BoolVar(&o.LinearizableReads, "linearizable-reads", false, "set linearizableReads=true, and check reads without a sync before them")
	fs.DurationVar(&o.Duration, "for", o.Duration, "how long to inject faults")
	fs.StringSliceVar(&faults, "faults", faults, "faults to inject, or all for every fault of --list that this machine supports")
	fs.StringVar(&network, "network", network, "network between the servers: lan (a private one, in network namespaces), proxies, loopback, or auto")
	fs.Uint64Var(&o.Seed, "seed", o.Seed, "seed of the plan")
	fs.IntVar(&o.Sessions, "sessions", o.Sessions, "sessions that send one request at a time")
	fs.IntVar(&o.Holders, "holders", o.Holders, "recipes: machines that compete for the lock")
	fs.DurationVar(&o.SessionTimeout, "session-timeout", o.SessionTimeout, "session timeout of the recipe commands, and of the lock holders on a stuck server")
	fs.StringSliceVar(&o.StuckWords, "stuck", nil, "scenarios of the stuck and slow faults: "+strings.Join(stuckWords, ", "))
	fs.StringSliceVar(&o.StuckActors, "stuck-actors", nil, "kinds of actors that stall-actor and slow-actor hit; all in turn if empty")
	fs.DurationVar(&o.MaxPause, "max-pause", o.MaxPause, "how long a stuck server may keep the others from taking writes")
	fs.DurationVar(&o.OpInterval, "pace", o.OpInterval, "minimum time between two operations of a session, so that fast and slow systems get the same load")
	fs.DurationVar(&o.RecoveryTimeout, "patience", o.RecoveryTimeout, "how long to wait until all servers serve again after a fault")
	fs.StringSliceVar(&o.ExtraConfig, "config", nil, "additional lines for every zoo.cfg, as key=value")
	fs.StringVar(&o.JVMHeap, "heap", o.JVMHeap, "heap of the JVM, -Xmx")
	fs.StringVar(&o.Binary, "binary", "", "the troupe binary to test; this one if empty. Some faults need a binary built with -tags faults")
	fs.BoolVar(&o.ManualProfile, "manual-profile", false, "production: configure the servers as in 'troupe help production', instead of by the seed")
	fs.StringVar(&o.PreviousBinary, "previous", "", "production: the previous release's binary, to roll back to and upgrade from")
	fs.StringVar(&o.Dir, "dir", "", "where to create the run's directory; the system's temporary directory if empty")
	fs.BoolVar(&runs.keep, "keep", false, "keep the history and the servers' logs and data, also if the run passes")
	fs.BoolVar(&list, "list", false, "list all faults and checks")
	return cmd
}

// autoNetwork is the value of --network that selects network namespaces if this machine allows them, and TCP
// proxies otherwise.
const autoNetwork = "auto"

// selectNetwork sets the network between the servers. For network namespaces it re-executes this binary in a network
// namespace, and exits with that process's status.
func selectNetwork(o *Options, n Network) error {
	o.Network = n
	switch n {
	case ProxyNetwork, LoopbackNetwork:
		return nil
	case NamespaceNetwork, autoNetwork:
	default:
		return fmt.Errorf("network %q: want lan, proxies, loopback or auto", n)
	}
	inside, status, err := lan.Private()
	switch {
	case inside:
		o.Network = NamespaceNetwork
		return nil
	case err == nil:
		os.Exit(status)
	case n == NamespaceNetwork:
		return err
	}
	o.Network = ProxyNetwork
	o.leftOut.add(fmt.Errorf("the servers are connected through proxies, because a private network is not available: %w", err))
	return nil
}

func printList(w io.Writer) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "faults")
	for _, f := range Faults {
		fmt.Fprintf(t, "  %s\t%s\n", f.Fault, f.Description)
	}
	fmt.Fprintln(t, "\nchecks")
	for _, c := range checks.AllChecks {
		fmt.Fprintf(t, "  %s\t%s\n", c.Name, c.Guarantee)
	}
	fmt.Fprintf(t, "\nfurther checks of the faults %s, %s, %s, %s and %s\n", HangDisk, BlockOutput, StallActor, SlowLink, SlowActor)
	for _, c := range stuckChecks {
		fmt.Fprintf(t, "  %s\t%s\n", c.Name, c.Guarantee)
	}
	fmt.Fprintln(t, "\nchecks of --workload recipes")
	for _, c := range recipeChecks {
		fmt.Fprintf(t, "  %s\t%s\n", c.Name, c.Guarantee)
	}
	fmt.Fprintln(t, "\nfurther checks of --workload production")
	for _, c := range productionChecks {
		fmt.Fprintf(t, "  %s\t%s\n", c.Name, c.Guarantee)
	}
	return t.Flush()
}

// binaryPath returns the absolute path of the servers' binary.
func binaryPath(binary string) (string, error) {
	if binary != "" {
		return filepath.Abs(binary)
	}
	self, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find the troupe binary: %w", err)
	}
	return self, nil
}

// injectableFaults returns o.Faults without those that cannot be injected in this run, and notes why each is left out.
// If the user has named the faults explicitly, such a fault is an error instead.
func (o *Options) injectableFaults() (faults []Fault, err error) {
	for _, f := range o.Faults {
		err := o.CheckInjectable(f)
		switch {
		case err == nil:
			faults = append(faults, f)
			continue
		case o.faultsNamed:
			return nil, err
		case errors.Is(err, servers.ErrNoFaultInjection):
			err = fmt.Errorf("faults inside of servers: %w", errors.Unwrap(err))
		}
		o.leftOut.add(err)
	}
	return faults, nil
}

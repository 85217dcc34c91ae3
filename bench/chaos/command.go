package chaos

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"troupe/bench/internal/report"
	"troupe/bench/servers/lan"
)

const chaosHelp = `Inject faults into an ensemble of real processes, and check what its clients have
seen. With a command, test your own application under those faults.

  troupe chaos                        kill, pause and partition servers for a minute
  troupe chaos -- python3 worker.py   test an application, in any language
  troupe chaos --service --strict -- ./server
                                      test one that never exits, and checks nothing
  troupe chaos --faults kill-leader,isolate-leader --servers 5 --for 10m --seed 42
  troupe chaos --list                 list all faults and checks

The command gets the connect string in $TROUPE_SERVER. Once it has a session, it
also meets lost replies, dropped connections, partitions, expired sessions, a lagging
server and a long outage, for about two minutes. It then has --grace to finish, and
gets SIGTERM. It passes if it has met a fault, and exits with status 0. A service
passes if it keeps running, and its ephemeral znodes and watches come back. A loss
that may be deliberate is in doubt, and fails only with --strict.

The last line is the verdict, PASSED or FAILED, and ends with the directory that
has report.html. The exit status is 1 if the run does not pass. See 'troupe help chaos'.`

// New is the command "troupe chaos".
func New(runCommand CommandRunner) *cobra.Command {
	o := Defaults()
	o.runCommand = runCommand
	return newCommand(o, nil)
}

// NewTool is the command of a program that adds workloads, and tests no application. The program sets its name and its help.
func NewTool(extension Extension) *cobra.Command {
	o := Defaults()
	o.subcommand = nil
	o.Binary = "./troupe"
	cmd := newCommand(o, extension)
	cmd.Args = cobra.NoArgs
	cmd.Flags().Lookup("for").Usage = "how long to inject faults"
	cmd.Flags().Lookup("patience").Usage = "how long to wait until all servers serve again after a fault"
	cmd.Flags().Lookup("binary").Usage = "the troupe binary to test. Some faults need a binary built with -tags faults"
	for _, name := range []string{"grace", "service", "strict"} {
		cmd.Flags().Lookup(name).Hidden = true
	}
	return cmd
}

func newCommand(o Options, extension Extension) *cobra.Command {
	var faults []string
	list, network := false, autoNetwork
	runs := series{targets: []string{o.Target}, rounds: 1, extension: extension}
	cmd := &cobra.Command{
		Use:          "chaos [flags] [-- COMMAND [ARG...]]",
		Short:        "Test an ensemble, or your own application, under faults",
		Long:         chaosHelp,
		Args:         commandAfterDashes,
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if list {
				return printList(cmd.OutOrStdout(), extension, runs.printsJSON)
			}
			if err := o.selectDefaultFaults(extension, cmd.Flags()); err != nil {
				return report.Usage(err)
			}
			if err := o.selectWorkload(args, cmd.Flags().Changed); err != nil {
				return report.Usage(err)
			}
			o.selectFaults(faults, cmd.Flags().Changed("faults"))
			if err := o.selectNetwork(Network(network)); err != nil {
				return report.Usage(err)
			}
			if err := runs.check(cmd, o); err != nil {
				return report.Usage(err)
			}
			if len(args) > 0 {
				if _, err := exec.LookPath(args[0]); err != nil {
					return err
				}
			}
			if err := o.enterNetwork(network == autoNetwork); err != nil {
				return err
			}
			return runs.run(cmd, o)
		},
	}
	common := pflag.NewFlagSet("common", pflag.ContinueOnError)
	common.DurationVar(&o.Duration, "for", o.Duration, "how long to inject faults; if unset, a command meets each of its faults")
	common.StringSliceVar(&faults, "faults", nil, "faults to inject instead of the defaults, or all; see --list")
	common.Uint64Var(&o.Seed, "seed", o.Seed, "seed of the plan of faults")
	common.IntVar(&runs.rounds, "rounds", runs.rounds, "number of runs, with consecutive seeds")
	common.IntVar(&o.Voters, "servers", o.Voters, "number of voters")
	common.DurationVar(&o.Grace, "grace", o.Grace, "how long the command may run after the faults, or a service may take to recover")
	common.BoolVar(&o.IsService, "service", false, "the command never exits: check that its ephemeral znodes and watches come back")
	common.BoolVar(&o.IsStrict, "strict", false, "with --service: fail on a doubt, such as a znode that the service has deleted and not created again")
	common.StringVar(&o.Dir, "dir", "", "where to create the run's directory; the temporary directory if empty")
	common.BoolVar(&runs.printsJSON, "json", false, "print the verdict and the checks as JSON; the text goes to standard error")
	common.BoolVar(&list, "list", false, "list all faults and checks")
	advanced := advancedFlags(&o, &runs, &network)
	if extension != nil {
		extension.AddFlags(common, &o)
	} else {
		addToolFlags(advanced)
	}
	cmd.Flags().SortFlags = false
	for _, group := range []*pflag.FlagSet{common, advanced} {
		group.SortFlags = false
		cmd.Flags().AddFlagSet(group)
	}
	cmd.SetUsageFunc(func(cmd *cobra.Command) error {
		_, err := fmt.Fprintf(cmd.OutOrStderr(), "Usage:\n  %s\n\nFlags:\n%s\nAdvanced flags:\n%s", cmd.UseLine(), common.FlagUsages(), advanced.FlagUsages())
		return err
	})
	return cmd
}

func advancedFlags(o *Options, runs *series, network *string) *pflag.FlagSet {
	fs := pflag.NewFlagSet("advanced", pflag.ContinueOnError)
	fs.StringSliceVar(&runs.targets, "target", runs.targets, "troupe, apache, or both in turn")
	fs.IntVar(&o.Observers, "observers", 0, "number of observers")
	fs.BoolVar(&o.TLS, "tls", false, "the servers authenticate each other with certificates")
	fs.BoolVar(&o.LinearizableReads, "linearizable-reads", false, "set linearizableReads=true, and check reads without a sync before them")
	fs.StringVar(network, "network", *network, "network between the servers: lan (a private one, in network namespaces), proxies, loopback, or auto")
	fs.IntVar(&o.Sessions, "sessions", o.Sessions, "sessions that send one request at a time")
	fs.DurationVar(&o.OpInterval, "pace", o.OpInterval, "minimum time between two operations of a session, so that fast and slow systems get the same load")
	fs.DurationVar(&o.RecoveryTimeout, "patience", o.RecoveryTimeout, "how long to wait until all servers serve again after a fault, for the command's first session, and for a service's lasting one")
	fs.StringSliceVar(&o.ExtraConfig, "config", nil, "additional lines for every zoo.cfg, as key=value")
	fs.StringVar(&o.ClassPath, "classpath", "", "Java class path of Apache ZooKeeper, such as '/opt/zookeeper/lib/*'; Debian's package if empty")
	fs.StringVar(&o.JVMHeap, "heap", o.JVMHeap, "heap of the JVM, -Xmx")
	fs.StringVar(&o.Binary, "binary", o.Binary, "the troupe binary to test; this one if empty. Some faults need a binary built with -tags faults")
	fs.BoolVar(&runs.keep, "keep", false, "keep the history and the servers' logs and data, also if the run passes")
	return fs
}

func commandAfterDashes(cmd *cobra.Command, args []string) error {
	switch dashes := cmd.ArgsLenAtDash(); {
	case len(args) > 0 && dashes != 0:
		return report.Usagef("unexpected argument %q; put the command to test after --", args[0])
	case len(args) == 0 && dashes == 0: // a script's empty variable must not pass for a tested application
		return report.Usagef("no command after --")
	}
	return nil
}

// selectDefaultFaults checks the workload, and sets its faults.
func (o *Options) selectDefaultFaults(extension Extension, flags *pflag.FlagSet) (err error) {
	if extension == nil {
		return refuseToolFlags(flags)
	}
	o.Faults, err = extension.DefaultFaults(o.Workload)
	return err
}

// selectWorkload replaces the workload if there is a command.
func (o *Options) selectWorkload(command []string, isSet func(flag string) bool) error {
	switch {
	case len(command) == 0 && o.IsService:
		return errors.New("--service needs a command after --")
	case o.IsStrict && !o.IsService:
		return errors.New("--strict needs --service")
	case len(command) == 0:
		return nil
	}
	o.Workload = applicationWorkload
	o.Command = command
	o.completesRound = !isSet("for")
	if o.completesRound && !isSet("faults") {
		o.Duration = applicationDuration
	}
	if !isSet("pace") {
		o.OpInterval = applicationPace
	}
	return nil
}

// selectFaults sets the faults of --faults, or the workload's defaults.
func (o *Options) selectFaults(names []string, isSet bool) {
	switch {
	case slices.Equal(names, []string{"all"}):
		o.Faults = AllFaultNames(o.Workload)
	case isSet:
		o.faultsNamed = true
		o.Faults = nil
		for _, name := range names {
			o.Faults = append(o.Faults, Fault(name))
		}
	case o.Workload == applicationWorkload:
		o.Faults = defaultApplicationFaults
	}
}

// autoNetwork is the value of --network that selects network namespaces if this machine allows them, and TCP
// proxies otherwise.
const autoNetwork = "auto"

// selectNetwork sets the network between the servers, as if this machine allowed every kind.
func (o *Options) selectNetwork(n Network) error {
	hasCommand := o.Workload == applicationWorkload
	switch {
	case n == NamespaceNetwork && hasCommand:
		return errors.New("--network lan cannot run with a command, which keeps the machine's network")
	case n == autoNetwork && hasCommand:
		o.Network = ProxyNetwork
	case n == autoNetwork:
		o.Network = NamespaceNetwork
	case n == NamespaceNetwork, n == ProxyNetwork, n == LoopbackNetwork:
		o.Network = n
	default:
		return fmt.Errorf("network %q: want lan, proxies, loopback or auto", n)
	}
	return nil
}

// enterNetwork re-executes this binary in a network namespace if the run needs one, and exits with that process's status.
func (o *Options) enterNetwork(mayUseProxies bool) error {
	if o.Network != NamespaceNetwork {
		return nil
	}
	inside, status, err := lan.Private()
	switch {
	case inside:
		return nil
	case err == nil:
		os.Exit(status)
	case !mayUseProxies:
		return err
	}
	o.Network = ProxyNetwork
	o.noPrivateNetwork = err
	return nil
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

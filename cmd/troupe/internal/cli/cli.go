package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
)

const shellHelp = `A shell for Troupe and every other server that speaks the ZooKeeper protocol,
with the commands, flags and output of zkCli.

  troupe cli                                  an interactive shell
  troupe cli --server a:2181,b:2181/app       either server, with the chroot /app
  troupe cli create /greeting "hello, world"  one command
  troupe cli put /config/app <app.conf        store a file, byte for byte
  troupe cli cat /config/app >app.conf        and read it back
  troupe cli < script                         a command per line
  troupe cli find /app -data db1              search by content, or by -name
  troupe cli watch -R /app                    print events until interrupted

TLS and authentication take the same flags and variables as in other commands:

  troupe cli --server a:2281 --tls-ca ca.pem --auth sasl:bob
  TROUPE_AUTH=digest:bob:PASSWORD troupe cli get /secret

The options of zkCli work here, too: -server, -timeout, -r, -waitforconnection
and -client-configuration. In the client configuration file, jute.maxbuffer,
zookeeper.request.timeout and the TLS and SASL settings are supported; any other
setting causes a warning. As with zkCli, these settings may also be -D flags in
$CLIENT_JVMFLAGS or $JVMFLAGS:

  -Dzookeeper.client.secure=true             connect with TLS
  -Dzookeeper.ssl.keyStore.location=FILE     the client's certificate
  -Dzookeeper.ssl.trustStore.location=FILE   the certificates to trust
  -Djava.security.auth.login.config=FILE     a JAAS file with a Client section

In the shell and in scripts, single or double quotes keep spaces in an argument. For
data that is not text, use put and cat. Also, get -b prints base64 and get -x a
hexadecimal dump, and set -b and create -b take base64.

The interactive shell has line editing, and Tab completion of commands and znode
paths. Ctrl-R searches the history, which is kept in ~/.troupe_history. Ctrl-C
cancels a line, or stops waiting for a command. Ctrl-D exits the shell.
Watch events are shown as they arrive.

'troupe cli help create' explains the command create and its flags.

With a script or a single command, only results are printed; errors go to
standard error. A script continues after a failed command, but exits if no
server can be reached for 5 seconds. The exit status is 0 if all commands
succeeded, 1 if any failed. When the shell ends it closes the session, which
deletes the session's ephemeral znodes. To hold a lock, use 'troupe lock'.

With --json, each result is one line with one object. 'troupe help commands'
lists the fields.

Commands:
`

// New returns the command "troupe cli", which reports the root command's version as its own. If the command returns
// output.ErrFailed, it has already printed the reason.
func New() *cobra.Command {
	var s shellOptions
	var timeout int
	var file string
	var login remote.Flags
	cmd := &cobra.Command{
		Use:   "cli [flags] [command [args...]]",
		Short: "Run zkCli's commands, on a terminal or in a script",
		Long:  shellHelp + usages(),
		Args:  cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if timeout <= 0 {
				err := fmt.Errorf("--timeout is %d, but must be more than 0 milliseconds", timeout)
				if s.asZkCli { // zkCli.sh has no status for an invalid command line
					return err
				}
				return output.WithCode(output.Usage, err)
			}
			if cmd.Flags().Changed("server") && s.server == "" { // as from an unset shell variable
				return output.Errorf(output.Failed, "--server is empty; want host:port")
			}
			s.timeout = time.Duration(timeout) * time.Millisecond
			s.version = cmd.Root().Version
			if file != "" {
				var err error
				s.client, err = readJavaConfig(file)
				if err != nil {
					return output.WithCode(output.InvalidConfig, err)
				}
			}
			var err error
			if s.server, err = login.Select(s.server, cmd.ErrOrStderr()); err != nil {
				return err
			}
			if err := s.client.prepare(&login, cmd.ErrOrStderr()); err != nil {
				return err
			}
			if isAnonymous := s.client.login == nil && s.client.tls == nil && len(s.client.addAuth) == 0; isAnonymous && s.server == "" && !s.asZkCli {
				if o, ok := target.LocalCredentials(cmd.Context()); ok {
					s.server, s.client.login, s.client.tls = o.Servers[0], o.Login, o.TLS
					s.hasServersCredentials = true
				}
			}
			s.server, err = target.ClientServers(cmd.Context(), s.server, &remote.Identity{TLS: s.client.tls})
			if err != nil {
				return err
			}
			return run(cmd.Context(), s, args, os.Stdin, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
		Annotations:   map[string]string{output.SubcommandsAnnotation: strings.Join(commandNames(), " ")},
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().StringVarP(&s.server, "server", "s", "", target.ServerFlagHelp)
	cmd.Flags().IntVar(&timeout, "timeout", 30000, "session timeout in milliseconds")
	cmd.Flags().BoolVarP(&s.readOnly, "readonly", "r", false, "connect to a server even if it has lost its quorum and serves only reads")
	cmd.Flags().BoolVar(&s.wait, "waitforconnection", false, "wait for a connection first, and fail if there is none within the timeout")
	cmd.Flags().StringVar(&file, "client-configuration", "", "a properties file with settings of the Java client")
	cmd.Flags().BoolVar(&s.json, "json", false, "print one JSON object per result")
	cmd.Flags().BoolVar(&s.asZkCli, ZkCliFlag, false, "exit with the status of the last command, as zkCli.sh does")
	cmd.Flag(ZkCliFlag).Hidden = true
	login.Bind(cmd)
	// Flags after the name of one of the shell's commands belong to that command.
	cmd.Flags().SetInterspersed(false)
	return cmd
}

// NormalizeFlags returns a command line in which the flags of "cli" have two dashes. They may be given with one
// dash, as for zkCli.
func NormalizeFlags(args []string) []string {
	if len(args) == 0 || args[0] != "cli" {
		return args
	}
	args = slices.Clone(args)
	for i := 1; i < len(args) && strings.HasPrefix(args[i], "-"); i++ {
		switch name, _, is := strings.Cut(args[i], "="); name {
		case "-waitforconnection":
			args[i] = "-" + args[i]
		case "-server", "-timeout", "-client-configuration":
			args[i] = "-" + args[i]
			fallthrough
		case "--server", "--timeout", "--client-configuration", "-s":
			if !is {
				i++ // skip the flag's value
			}
		default:
			if !is && slices.Contains(remote.FlagsWithValue, strings.TrimPrefix(name, "--")) {
				i++
			}
		}
	}
	return args
}

func usages() string {
	var text strings.Builder
	for _, name := range commandNames() {
		text.WriteString("  " + name + " " + commands[name].usage + "\n")
	}
	return text.String()
}

// run runs the shell: interactively if input and output are a terminal, otherwise for a single command or a script.
func run(ctx context.Context, s shellOptions, args []string, in io.Reader, out, errs io.Writer) error {
	if ctx == nil {
		ctx = context.Background()
	}
	if len(args) == 0 && !s.json && isTerminal(in) && isTerminal(out) {
		return runTerminal(ctx, s, in.(*os.File), out.(*os.File))
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	sh := newShell(s, newPrinter(out, errs), false)
	if err := sh.openFirstSession(ctx); err != nil {
		return err
	}
	var err error
	if len(args) > 0 {
		sh.dataInput = in
		if err = sh.execute(ctx, args); err == nil && sh.hasWatch {
			sh.out.printError("warning: the watch ends with this command; 'troupe cli watch PATH' waits for events")
		}
	} else {
		err = sh.runScript(ctx, in)
	}
	if s.asZkCli && errors.Is(err, output.ErrFailed) && ctx.Err() == nil {
		err = sh.zkCliStatus.err
	}
	if end := sh.disconnect(context.WithoutCancel(ctx)); err == nil {
		sh.warnUnclosed(end)
	}
	if errors.Is(err, errNoServer) {
		return output.ErrFailed
	}
	return err
}

// runScript executes commands from the input line by line, until EOF, quit, an interrupt, or a fatal error such as an
// unreachable server. A failed command does not stop it.
func (s *shell) runScript(ctx context.Context, in io.Reader) error {
	reading, cancel := context.WithCancel(ctx)
	defer cancel()
	lines := make(chan string)
	var unreadable error // it may be read once lines is closed
	go func() {          // so that an interrupt does not wait for the next line
		defer close(lines)
		for line, err := range scriptLines(in) {
			if unreadable = err; err != nil {
				return
			}
			select {
			case lines <- line:
			case <-reading.Done():
				return
			}
		}
	}()
	var result error
	for !s.quit {
		var line string
		var more bool
		select {
		case <-ctx.Done():
		case line, more = <-lines:
		case <-s.expired:
			if s.hasWatch {
				s.out.printError("The session has expired, and its watches are lost")
				s.hasWatch, result = false, output.ErrFailed
				s.zkCliStatus.record(result)
			}
			continue
		}
		switch {
		case ctx.Err() != nil:
			s.out.printError("Interrupted")
			return output.ErrFailed
		case !more && unreadable != nil:
			return fmt.Errorf("cannot read commands from standard input: %w", unreadable)
		case !more && s.hasWatch && len(s.expired) > 0:
			continue // report the session's expiry first
		case !more:
			return result
		}
		if err := s.executeLine(ctx, line); err != nil {
			result = err
			if !errors.Is(err, output.ErrFailed) || ctx.Err() != nil {
				return err
			}
		}
	}
	return result
}

// isTerminal reports whether f is a terminal.
func isTerminal(f any) bool {
	file, ok := f.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

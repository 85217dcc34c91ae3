package migratecmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/cmd/troupe/internal/migration/keepercopy"
	"troupe/wire/client"
)

const migrateLong = `Copy the whole tree of a ClickHouse Keeper into an empty Troupe ensemble, over
the client protocol, and verify the copy. Stop every ClickHouse server first:
Keeper must have no writers.

Paths, data, ACLs and versions are kept, and no sequence counter goes back.
Zxids and times are new. Ephemeral znodes, /keeper and /zookeeper are left out.
Keeper is not modified. To resume an interrupted run, repeat the command.

The flags for authentication and TLS apply to both sides. The exit status is 0
only if the copy is verified. 'troupe help clickhouse' has the procedure.`

const migrateExample = `  troupe migrate --from keeper1:9181 --to troupe1:2181 --dry-run
  troupe migrate --from keeper1:9181 --to troupe1:2181 --auth digest:super`

// migrateFlags is the command line of troupe migrate.
type migrateFlags struct {
	keepercopy.Options
	from, to, counters []string
	connection         remote.Flags
	asJSON             bool
}

func newMigrate() *cobra.Command {
	var m migrateFlags
	cmd := &cobra.Command{
		Use:     "migrate --from KEEPER --to TROUPE",
		Short:   "Copy the tree of a ClickHouse Keeper into an empty ensemble",
		Long:    migrateLong,
		Example: migrateExample,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 || len(m.from) == 0 || len(m.to) == 0 {
				return output.Usagef("migrate needs --from HOST:PORT (ClickHouse Keeper) and --to HOST:PORT (Troupe), and takes no arguments")
			}
			if slices.ContainsFunc(slices.Concat(m.from, m.to), func(address string) bool { return strings.Contains(address, "/") }) {
				return output.Usagef("migrate copies the whole tree, and does not apply a chroot: give only HOST:PORT")
			}
			return m.parseCounters()
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			r, err := m.run(cmd.Context(), cmd.ErrOrStderr())
			if err != nil {
				return err
			}
			return m.print(cmd.OutOrStdout(), r)
		},
	}
	fs := cmd.Flags()
	fs.StringSliceVar(&m.from, "from", nil, "Keeper's servers, as a comma-separated list of HOST:PORT")
	fs.StringSliceVar(&m.to, "to", nil, "Troupe's servers, as a comma-separated list of HOST:PORT")
	fs.BoolVar(&m.DryRun, "dry-run", false, "read Keeper and check the target, but write nothing")
	fs.BoolVar(&m.SkipEphemeral, "skip-ephemeral", false, "continue even if Keeper has ephemeral znodes, which means that clients are still connected")
	fs.StringArrayVar(&m.counters, "counter", nil, "PATH=NUMBER: the next sequence number of a znode whose cversion is too high; may be repeated")
	output.BindJSON(cmd, &m.asJSON)
	m.connection.Bind(cmd)
	return cmd
}

func (m *migrateFlags) parseCounters() error {
	m.SequenceOverrides = map[string]int32{}
	for _, one := range m.counters {
		at := strings.LastIndexByte(one, '=')
		n, err := strconv.ParseUint(one[at+1:], 10, 31)
		if at < 0 || err != nil {
			return output.Usagef("--counter %q: want PATH=NUMBER, with a number below 2147483648", one)
		}
		m.SequenceOverrides[one[:at]] = int32(n)
	}
	return nil
}

func sessionOptions(identityFor func(string) (*remote.Identity, error), servers []string) (o client.Options, auth []string, err error) {
	id, err := identityFor(strings.Join(servers, ","))
	if err != nil {
		return o, nil, err
	}
	o, auth = id.ClientOptions()
	o.Servers = servers
	o.SessionTimeout = 30 * time.Second
	o.MaxFrame = 1 << 30 // a list of children can be very long
	return o, auth, nil
}

func (m *migrateFlags) run(ctx context.Context, errs io.Writer) (r keepercopy.Result, err error) {
	identityFor, err := m.connection.Identities(errs)
	if err != nil {
		return r, err
	}
	o, auth, err := sessionOptions(identityFor, m.to)
	if err != nil {
		return r, err
	}
	troupe, err := subtree.Dial(ctx, o, auth)
	if err != nil {
		return r, fmt.Errorf("cannot connect to Troupe (--to): %w", err)
	}
	defer troupe.Close()
	if o, auth, err = sessionOptions(identityFor, m.from); err != nil {
		return r, err
	}
	o.Login = nil // Keeper has no SASL
	keeper, err := subtree.DialKeeper(ctx, o, auth)
	if err != nil {
		return r, fmt.Errorf("cannot connect to ClickHouse Keeper (--from): %w", err)
	}
	defer keeper.Close()
	m.Progress = progress.New(errs)
	return keepercopy.Run(ctx, keeper, troupe, m.Options)
}

func (m *migrateFlags) print(out io.Writer, r keepercopy.Result) error {
	if m.asJSON {
		return output.PrintJSON(out, struct {
			output.Result
			Migration keepercopy.Result `json:"migration"`
		}{output.ResultOf(nil), r})
	}
	fmt.Fprintf(out, "Keeper has %d znodes with %d bytes of data; %d ephemeral znodes are left out.\n", r.Znodes, r.Bytes, r.Ephemeral)
	if m.DryRun {
		fmt.Fprintln(out, "The target is empty and can accept them. Nothing was written.")
		return nil
	}
	fmt.Fprintf(out,
		"Created %d znodes.\nVerified: data, ACLs and versions are equal, no sequence counter went back, and Keeper did not change meanwhile.\n", r.Created)
	return nil
}

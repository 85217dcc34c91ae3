package recipecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/output"
	"troupe/wire"
	"troupe/wire/recipe"
)

const locksHelp = `Show the holders and the waiters of the lock at PATH, or of all locks below PATH,
in the order in which they are served. Contenders of Curator and kazoo are included.

AGE is the time since a holder was granted the lock, or since a waiter has joined the
queue. Curator and kazoo record no grant, host or process; LABEL shows their data.

With --json the output is one object. Its list "contenders" has the fields lock,
znode, state (holding or waiting), limit, token, session, host, pid, label, and since
in milliseconds since 1970.`

// contenderRow is a contender in the output of locks.
type contenderRow struct {
	Lock    string `json:"lock"`
	Znode   string `json:"znode"`
	State   string `json:"state"`
	Limit   int    `json:"limit"`
	Token   int64  `json:"token"`
	Session string `json:"session"`
	Host    string `json:"host,omitempty"`
	PID     int    `json:"pid,omitempty"`
	Label   string `json:"label,omitempty"`
	Since   int64  `json:"since"`
}

func newLocks() *cobra.Command {
	var flags connectFlags
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "locks [flags] PATH",
		Short: "Show who holds a lock, and who waits for it",
		Long:  locksHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) != 1 {
				return output.Usagef("want the path of a lock, or of a znode above locks, as in: troupe locks /locks")
			}
			root, err := znodePath(args[0])
			if err != nil {
				return err
			}
			rows, err := listContenders(cmd, &flags, root)
			switch {
			case err != nil:
				return explainRefusal(err)
			case asJSON:
				return output.PrintJSON(cmd.OutOrStdout(), struct {
					output.Result
					Contenders []contenderRow `json:"contenders"`
				}{output.ResultOf(nil), rows})
			case len(rows) == 0:
				_, err = fmt.Fprintf(cmd.OutOrStdout(), "Nobody holds a lock at or below %s.\n", output.EscapeForTerminal(root))
				return err
			}
			return printContenders(cmd.OutOrStdout(), rows)
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	flags.bind(cmd, 5*time.Second)
	return cmd
}

// listContenders returns the contenders of all locks at or below root.
func listContenders(cmd *cobra.Command, flags *connectFlags, root string) ([]contenderRow, error) {
	if err := flags.resolve(cmd); err != nil {
		return nil, err
	}
	client, err := flags.connect(cmd.Context(), cmd)
	if err != nil {
		return nil, err
	}
	defer closeSession(client, closeTimeout) // the session holds nothing, and may as well expire
	rows := []contenderRow{}
	for pending := []string{root}; len(pending) > 0; {
		znode := pending[len(pending)-1]
		ctx, cancel := context.WithTimeout(cmd.Context(), time.Duration(flags.sessionTimeout))
		contenders, others, err := readLock(ctx, client, znode)
		cancel()
		if errors.Is(err, wire.NoAuth) && znode != root {
			notef(cmd, "skipping %s: its ACL forbids reading it", znode)
		} else if err != nil && !errors.Is(err, wire.NoNode) {
			return nil, err
		}
		slices.Reverse(others)
		pending = append(pending[:len(pending)-1], others...)
		for _, c := range contenders {
			row := contenderRow{Lock: znode, Znode: c.Path, State: "waiting", Limit: c.Limit, Token: c.Token,
				Session: fmt.Sprintf("%#x", uint64(c.Session)), Host: c.Host, PID: c.PID, Label: c.Label, Since: c.Since.UnixMilli()}
			if c.Holding {
				row.State = "holding"
			}
			rows = append(rows, row)
		}
	}
	return rows, nil
}

// readLock returns a znode's contenders, and the sorted paths of its other children.
func readLock(ctx context.Context, client *recipe.Client, znode string) (contenders []recipe.Contender, others []string, err error) {
	conn, err := client.Conn(ctx)
	if err != nil {
		return nil, nil, err
	}
	children, _, err := conn.Children(ctx, znode, false)
	if err != nil {
		return nil, nil, err
	}
	for _, name := range slices.Sorted(slices.Values(children)) {
		if _, _, isContender := recipe.ParseLockName(name); !isContender {
			others = append(others, path.Join(znode, name))
		}
	}
	if len(others) < len(children) {
		contenders, err = client.Contenders(ctx, znode)
	}
	return contenders, others, err
}

func printContenders(out io.Writer, rows []contenderRow) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "LOCK\tSTATE\tHOST\tPID\tAGE\tTOKEN\tSESSION\tLABEL")
	for _, row := range rows {
		pid := ""
		if row.PID != 0 {
			pid = strconv.Itoa(row.PID)
		}
		age := max(time.Since(time.UnixMilli(row.Since)), 0).Truncate(time.Second)
		cells := []string{row.Lock, row.State, row.Host, pid, age.String(), strconv.FormatInt(row.Token, 10), row.Session, row.Label}
		for i, text := range cells {
			const maxRunes = 200
			if runes := []rune(text); len(runes) > maxRunes {
				text = string(runes[:maxRunes]) + "..."
			}
			cells[i] = cmp.Or(output.EscapeForTerminal(text), "-")
		}
		fmt.Fprintln(table, strings.Join(cells, "\t"))
	}
	return table.Flush()
}

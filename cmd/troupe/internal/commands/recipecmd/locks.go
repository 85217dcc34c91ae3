package recipecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/security/grants"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
	"troupe/wire/treewalk"
)

const locksHelp = `Show the holders and the waiters of the lock at PATH, or of all locks below PATH,
in the order in which they are served. The locks, semaphores and elections of Curator,
kazoo and go-zookeeper are included. The holder of an election is its leader.

AGE is the time since a holder was granted the lock, or since a waiter has joined the
queue. Other libraries record no grant, host or process; LABEL shows their data.

With --json the output is one object. Its list "contenders" has the fields lock,
znode, state (holding or waiting), limit, token, session, host, pid, label, and since
in milliseconds since 1970. The limit is 0 for a semaphore of Curator or kazoo.

If an ACL hides a part of the tree, the command shows the rest, and exits with status 1.
With --json, "unreadable" counts those parts.`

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
			flags.need = grantNeed{path: root, rights: grants.Read}
			rows, unreadable, err := listContenders(cmd, &flags, root)
			if err != nil {
				return flags.explainRefusal(err)
			}
			var incomplete error
			if unreadable > 0 {
				incomplete = flags.explainRefusal(fmt.Errorf("%d unreadable subtree(s) may have further locks: %w", unreadable, wire.NoAuth))
			}
			switch {
			case asJSON:
				err = output.PrintJSON(cmd.OutOrStdout(), struct {
					output.Result
					Contenders []contenderRow `json:"contenders"`
					Unreadable int            `json:"unreadable"`
				}{output.ResultOf(incomplete), rows, unreadable})
				if incomplete != nil {
					incomplete = output.ErrFailed // the object has the reason
				}
			case len(rows) > 0:
				err = printContenders(cmd.OutOrStdout(), rows)
			case incomplete == nil:
				_, err = fmt.Fprintf(cmd.OutOrStdout(), "Nobody holds a lock at or below %s.\n", output.EscapeForTerminal(root))
			}
			return cmp.Or(err, incomplete)
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	flags.bind(cmd, 5*time.Second)
	return cmd
}

// listContenders returns the contenders of all locks at or below root, and the number of subtrees that it may not read.
func listContenders(cmd *cobra.Command, flags *connectFlags, root string) (rows []contenderRow, unreadable int, err error) {
	if err := flags.resolve(cmd); err != nil {
		return nil, 0, err
	}
	client, err := flags.connect(cmd.Context(), cmd)
	if err != nil {
		return nil, 0, err
	}
	defer closeSession(client, closeTimeout) // the session holds nothing, and may as well expire
	ctx, cancel := context.WithTimeout(cmd.Context(), time.Duration(flags.sessionTimeout))
	defer cancel()
	conn, err := client.Conn(ctx)
	if err == nil {
		err = conn.Sync(ctx, root) // a follower may not have seen the last grant yet
	}
	if err != nil {
		return nil, 0, err
	}
	// The client drops a connection that has stopped answering, so the walk needs no deadline.
	read := func(batch []*treewalk.Entry[*foundLock]) error { return readLocks(cmd.Context(), conn, batch) }
	rows, taken := []contenderRow{}, make(map[string]bool)
	err = treewalk.Walk(&treewalk.Entry[*foundLock]{Path: root}, lockBatchSize, read, func(e *treewalk.Entry[*foundLock]) error {
		if taken[e.Path] || taken[path.Dir(e.Path)] {
			return nil
		}
		for _, part := range e.Value.parts {
			taken[part] = true
		}
		rows = append(rows, e.Value.rows...)
		err := e.Value.err
		if errors.Is(err, wire.NoAuth) && e.Path != root {
			notef(cmd, "skipping %s: its ACL forbids reading it", e.Path)
			unreadable++
		} else if !errors.Is(err, wire.NoNode) {
			return err
		}
		return nil
	})
	return rows, unreadable, err
}

func printContenders(out io.Writer, rows []contenderRow) error {
	table := output.Table{{"LOCK", "STATE", "HOST", "PID", "AGE", "TOKEN", "SESSION", "LABEL"}}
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
		table = append(table, cells)
	}
	return table.Print(out)
}

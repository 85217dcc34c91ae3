package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"troupe/actors/admission"
	"troupe/cmd/troupe/cli"
	"troupe/cmd/troupe/remote"
)

const topLong = `Show the clients and the paths with the most load, across the ensemble.

A client is an authenticated user, or else an IP address. On a terminal the view
is refreshed until Ctrl-C; otherwise it is printed once. 'troupe help limits'
explains the columns, and how to limit a client.

` + targetHelp

const topExample = `  troupe top zoo.cfg
  troupe top --server zoo1:2181 --sort watches
  troupe top zoo.cfg --json`

// topKeys maps each value of --sort to its sort keys for clients and for paths. Paths have no memory statistic, so
// --sort memory ranks them by watches.
var topKeys = map[string]struct {
	client func(admission.ClientUsage) float64
	path   func(admission.PathUsage) float64
}{
	"cost":     {func(u admission.ClientUsage) float64 { return u.Cost }, admission.PathUsage.Cost},
	"requests": {func(u admission.ClientUsage) float64 { return u.Requests }, func(u admission.PathUsage) float64 { return u.Requests }},
	"bytes":    {func(u admission.ClientUsage) float64 { return u.BytesIn + u.BytesOut }, func(u admission.PathUsage) float64 { return u.Bytes }},
	"wait":     {func(u admission.ClientUsage) float64 { return u.MeanQueuedConns }, func(u admission.PathUsage) float64 { return u.MeanOutstanding }},
	"watches":  {func(u admission.ClientUsage) float64 { return float64(u.Watches) }, func(u admission.PathUsage) float64 { return u.Watches }},
	"memory":   {func(u admission.ClientUsage) float64 { return float64(u.Memory) }, func(u admission.PathUsage) float64 { return u.Watches }},
}

// topResult is the output of 'troupe top --json'. The response of the admin command "top" has the same fields.
type topResult struct {
	remote.Result
	Servers []serverAnswer          `json:"servers"`
	Clients []admission.ClientUsage `json:"clients"`
	Paths   []admission.PathUsage   `json:"paths"`
}

type topCommand struct {
	target
	sort         string
	limit        int
	interval     time.Duration
	once, asJSON bool
}

func newTop() *cobra.Command {
	var t topCommand
	keys := strings.Join(slices.Sorted(maps.Keys(topKeys)), ", ")
	cmd := &cobra.Command{
		Use:     "top",
		Short:   "Show the clients and paths with the most load",
		Long:    topLong,
		Example: topExample,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch _, known := topKeys[t.sort]; {
			case !known:
				return &usageError{fmt.Errorf("--sort is %q; want one of %s", t.sort, keys)}
			case t.limit < 1 || t.limit > 1000:
				return &usageError{fmt.Errorf("--limit is %d; want a number from 1 to 1000", t.limit)}
			case t.interval < time.Second:
				return &usageError{fmt.Errorf("--interval is %v; want at least 1s, because servers update their rates once per second", t.interval)}
			}
			if err := t.open(cmd); err != nil {
				return err
			}
			return t.run(cmd.Context(), cmd.OutOrStdout())
		},
	}
	t.bind(cmd)
	cmd.Flags().StringVar(&t.sort, "sort", "cost", "what to rank by: "+keys)
	cmd.Flags().IntVar(&t.limit, "limit", 15, "how many clients and how many paths to show")
	cmd.Flags().DurationVar(&t.interval, "interval", 2*time.Second, "the refresh interval on a terminal")
	cmd.Flags().BoolVar(&t.once, "once", false, "print once and exit, even on a terminal")
	cmd.Flags().BoolVar(&t.asJSON, "json", false, "print once, as JSON")
	return cmd
}

func (t *topCommand) run(ctx context.Context, out io.Writer) error {
	r, err := t.collect(ctx)
	screen, _ := out.(*os.File)
	switch {
	case err != nil:
		return err
	case t.asJSON:
		return cli.PrintJSON(out, r)
	case t.once || screen == nil || !term.IsTerminal(int(screen.Fd())):
		_, err = out.Write(t.render(r))
		return err
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	for ctx.Err() == nil {
		view := t.render(r)
		if err != nil { // the ensemble may be electing a leader
			view = []byte(printable(err.Error()) + "\n")
		}
		if err := redraw(screen, view); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
		case <-time.After(t.interval):
			r, err = t.collect(ctx)
		}
	}
	return nil
}

// redraw replaces the content of a terminal by as much of a view as fits.
func redraw(screen *os.File, view []byte) error {
	const home, noWrap, wrap = "\x1b[H\x1b[2J", "\x1b[?7l", "\x1b[?7h"
	lines := bytes.SplitAfter(view, []byte("\n"))
	if _, height, err := term.GetSize(int(screen.Fd())); err == nil && height > 1 {
		lines = lines[:min(len(lines), height-1)]
	}
	_, err := fmt.Fprintf(screen, "%s%s%s%s", home, noWrap, bytes.Join(lines, nil), wrap)
	return err
}

// collect fetches the ensemble-wide statistics from the target, which gathers them from the other members. If that
// fails, as it does when the target has no leader, collect tries the other members.
func (t *topCommand) collect(ctx context.Context) (r topResult, err error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	ask := func(admin *remote.AdminClient, err error) error {
		const spare = 4 // fetch four times as many rows, since the server ranks paths by a combined measure
		if err != nil {
			return err
		}
		defer admin.Close()
		return admin.Command(ctx, http.MethodGet, fmt.Sprint("top?limit=", spare*t.limit), &r)
	}
	if err = ask(t.admin(ctx)); err != nil {
		members, _ := t.admins(ctx) // ignore this error: the target's error is more informative
		if !slices.ContainsFunc(members, func(m memberAdmin) bool { return ask(m.admin, m.err) == nil }) {
			return r, err
		}
	}
	key := topKeys[t.sort]
	r.Result, r.Clients, r.Paths = remote.ResultOf(nil), highest(r.Clients, t.limit, key.client), highest(r.Paths, t.limit, key.path)
	return r, nil
}

func highest[T any](rows []T, n int, key func(T) float64) []T {
	slices.SortStableFunc(rows, func(a, b T) int { return cmp.Compare(key(b), key(a)) })
	return rows[:min(n, len(rows))]
}

func (t *topCommand) render(r topResult) []byte {
	var b bytes.Buffer
	missing := missingServers(r.Servers)
	fmt.Fprintf(&b, "%d of %d servers, sorted by %s\n%s\n", len(r.Servers)-len(missing), len(r.Servers), t.sort, strings.Join(missing, ""))
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "CLIENT\tCOST/S\tREQ/S\tWRITES/S\tIN/S\tOUT/S\tWAITING\tCONNS\tWATCHES\tEPHEMERALS\tMEMORY\tNOTES")
	for _, u := range r.Clients {
		fmt.Fprintf(w, "%s\t%.0f\t%.0f\t%.0f\t%s\t%s\t%.1f\t%d\t%d\t%d\t%s\t%s\n", printable(u.Client), u.Cost, u.Requests, u.Writes, binarySize(u.BytesIn),
			binarySize(u.BytesOut), u.MeanQueuedConns, u.Connections, u.Watches, u.Ephemerals, binarySize(float64(u.Memory)), clientNotes(u))
	}
	fmt.Fprintln(w, "\nPATH\tREQ/S\tBYTES/S\tWAITING\tWATCHES")
	for _, u := range r.Paths {
		if u.Subtree {
			u.Path = strings.TrimSuffix(u.Path, "/") + "/*"
		}
		fmt.Fprintf(w, "%s\t%.0f\t%s\t%.1f\t%.0f\n", printable(u.Path), u.Requests, binarySize(u.Bytes), u.MeanOutstanding, u.Watches)
	}
	_ = w.Flush() // a bytes.Buffer does not fail
	return b.Bytes()
}

func clientNotes(u admission.ClientUsage) string {
	var notes []string
	if u.Weight != 1 {
		notes = append(notes, fmt.Sprint("weight ", u.Weight))
	}
	if u.RateLimit > 0 {
		notes = append(notes, fmt.Sprintf("limit %d/s", u.RateLimit))
	}
	if u.DetachedSessions > 0 {
		notes = append(notes, fmt.Sprint("abandoned sessions: ", u.DetachedSessions))
	}
	if u.RefusedForMemory {
		notes = append(notes, "REFUSED: memory is low")
	}
	return strings.Join(notes, ", ")
}

// printable quotes a client-supplied string if it has characters that a terminal would interpret.
func printable(s string) string {
	if strings.ContainsFunc(s, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return strconv.Quote(s)
	}
	return s
}

func binarySize(bytes float64) string {
	units := []string{"B", "KiB", "MiB", "GiB"}
	for ; bytes >= 1024 && len(units) > 1; bytes /= 1024 {
		units = units[1:]
	}
	if bytes >= 100 || units[0] == "B" {
		return fmt.Sprintf("%.0f %s", bytes, units[0])
	}
	return fmt.Sprintf("%.1f %s", bytes, units[0])
}

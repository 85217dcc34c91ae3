package diagnosecmd

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/actors/admission"
	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
)

const topHelp = `Show the clients and the paths with the most load, across the ensemble, and the
znodes whose value or child list is approaching jute.maxbuffer.

A client is an authenticated user, or else an IP address. On a terminal the view
is refreshed until q or Ctrl-C; otherwise it is printed once. 'troupe help limits'
explains the columns, and how to limit a client.

` + target.Help

const topExample = `  troupe top zoo.cfg
  troupe top --server zoo1:2181 --sort watches
  troupe top zoo.cfg --json`

// topSortKeys maps each value of --sort to its sort keys for clients and for paths. Paths have no memory and no errors, so
// those rank them by watches and by requests.
var topSortKeys = map[string]struct {
	client func(admission.ClientUsage) float64
	path   func(admission.PathUsage) float64
}{
	"cost":     {func(u admission.ClientUsage) float64 { return u.Cost }, admission.PathUsage.Cost},
	"requests": {func(u admission.ClientUsage) float64 { return u.Requests }, func(u admission.PathUsage) float64 { return u.Requests }},
	"errors":   {func(u admission.ClientUsage) float64 { return u.Errors }, func(u admission.PathUsage) float64 { return u.Requests }},
	"bytes":    {func(u admission.ClientUsage) float64 { return u.BytesIn + u.BytesOut }, func(u admission.PathUsage) float64 { return u.Bytes }},
	"wait":     {func(u admission.ClientUsage) float64 { return u.MeanQueuedConns }, func(u admission.PathUsage) float64 { return u.MeanOutstanding }},
	"watches":  {func(u admission.ClientUsage) float64 { return float64(u.Watches) }, func(u admission.PathUsage) float64 { return u.Watches }},
	"memory":   {func(u admission.ClientUsage) float64 { return float64(u.Memory) }, func(u admission.PathUsage) float64 { return u.Watches }},
}

// topResult is the output of 'troupe top --json'.
type topResult struct {
	output.Result
	adminapi.Top
}

type topCommand struct {
	target.Target
	sort  string
	limit int
}

func newTop() *cobra.Command {
	var t topCommand
	view := output.LiveView[topResult]{Collect: t.collect, Render: t.render}
	keys := strings.Join(slices.Sorted(maps.Keys(topSortKeys)), ", ")
	cmd := &cobra.Command{
		Use:     "top",
		Short:   "Show the clients and paths with the most load",
		Long:    topHelp,
		Example: topExample,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch _, known := topSortKeys[t.sort]; {
			case !known:
				return output.Usagef("--sort is %q; want one of %s", t.sort, keys)
			case t.limit < 1 || t.limit > 1000:
				return output.Usagef("--limit is %d; want a number from 1 to 1000", t.limit)
			}
			if err := view.Check(); err != nil {
				return err
			}
			if err := t.Open(cmd); err != nil {
				return err
			}
			return view.Show(cmd.Context(), cmd.OutOrStdout())
		},
	}
	t.Bind(cmd, target.Ensemble)
	cmd.Flags().StringVar(&t.sort, "sort", "cost", "what to rank by: "+keys)
	cmd.Flags().IntVar(&t.limit, "limit", 15, "how many clients and how many paths to show")
	view.Bind(cmd)
	return cmd
}

// collect fetches the ensemble-wide statistics from the target, which gathers them from the other members. If that
// fails, as it does when the target has no leader, collect tries the other members.
func (t *topCommand) collect(ctx context.Context) (r topResult, err error) {
	ctx, cancel := context.WithTimeout(ctx, target.AskTimeout)
	defer cancel()
	ask := func(admin *remote.AdminClient, err error) error {
		const spare = 4 // fetch four times as many rows, since the server ranks paths by a combined measure
		if err != nil {
			return err
		}
		defer admin.Close()
		return admin.Command(ctx, http.MethodGet, fmt.Sprint("top?limit=", spare*t.limit), &r.Top)
	}
	if err = ask(t.Admin(ctx)); err != nil {
		members, _ := t.MemberAdmins(ctx) // ignore this error: the target's error is more informative
		if !slices.ContainsFunc(members, func(m target.MemberAdmin) bool { return ask(m.Admin, m.Err) == nil }) {
			return r, err
		}
	}
	key := topSortKeys[t.sort]
	r.Result, r.Clients, r.Paths = output.ResultOf(nil), topN(r.Clients, t.limit, key.client), topN(r.Paths, t.limit, key.path)
	return r, nil
}

func topN[T any](rows []T, n int, key func(T) float64) []T {
	slices.SortStableFunc(rows, func(a, b T) int { return cmp.Compare(key(b), key(a)) })
	return rows[:min(n, len(rows))]
}

// render returns the view for a terminal of the given width; 0 means unlimited.
func (t *topCommand) render(r topResult, width int) []byte {
	var b bytes.Buffer
	missing := target.MissingServers(r.Servers)
	fmt.Fprintf(&b, "%d of %d servers, sorted by %s\n%s\n", len(r.Servers)-len(missing), len(r.Servers), t.sort, strings.Join(missing, ""))
	clients := output.Table{{"CLIENT", "COST/S", "REQ/S", "WRITES/S", "IN/S", "OUT/S", "WAITING", "CONNS", "WATCHES", "EPHEMERALS", "MEMORY", "ERRORS/S", "NOTES"}}
	for _, u := range r.Clients {
		clients = append(clients,
			[]string{output.QuoteIfUnprintable(u.Client), formatRounded(u.Cost), formatRounded(u.Requests), formatRounded(u.Writes),
				binarySize(u.BytesIn), binarySize(u.BytesOut),
				fmt.Sprintf("%.1f", u.MeanQueuedConns), fmt.Sprint(u.Connections), fmt.Sprint(u.Watches), fmt.Sprint(u.Ephemerals),
				binarySize(float64(u.Memory)), formatErrorRate(u.Errors), clientNotes(u)})
	}
	dispensable := slices.DeleteFunc([]string{"EPHEMERALS", "IN/S", "WRITES/S", "CONNS", "OUT/S", "MEMORY", "WATCHES", "ERRORS/S", "WAITING", "REQ/S", "NOTES"},
		func(column string) bool { return slices.Contains(sortColumns[t.sort], column) })
	clients.FitToWidth(width, dispensable).Write(&b)
	b.WriteByte('\n')
	paths := output.Table{{"PATH", "REQ/S", "BYTES/S", "WAITING", "WATCHES"}}
	for _, u := range r.Paths {
		if u.Subtree {
			u.Path = strings.TrimSuffix(u.Path, "/") + "/*"
		}
		paths = append(paths,
			[]string{output.QuoteIfUnprintable(u.Path), formatRounded(u.Requests), binarySize(u.Bytes), fmt.Sprintf("%.1f", u.MeanOutstanding),
				formatRounded(u.Watches)})
	}
	paths.FitToWidth(width, []string{"WAITING", "BYTES/S", "WATCHES"}).Write(&b)
	if len(r.LargeZnodes) > 0 {
		b.WriteByte('\n')
		largeZnodeTable(r.LargeZnodes).FitToWidth(width, []string{"REPLY"}).Write(&b)
	}
	return b.Bytes()
}

func largeZnodeTable(znodes []znode.LargeZnode) output.Table {
	rows := output.Table{{"LARGE ZNODE", "PART", "REPLY", "OF JUTE.MAXBUFFER"}}
	for _, z := range znodes {
		part := z.Part
		if part == "children" {
			part = fmt.Sprint(z.Children, " children")
		}
		rows = append(rows, []string{output.QuoteIfUnprintable(z.Path), part, binarySize(float64(z.ReplyBytes)), fmt.Sprint(z.Percent, " %")})
	}
	return rows
}

// sortColumns has the columns that a value of --sort ranks by, which stay on a narrow terminal.
var sortColumns = map[string][]string{"requests": {"REQ/S"}, "bytes": {"IN/S", "OUT/S"}, "wait": {"WAITING"}, "watches": {"WATCHES"},
	"memory": {"MEMORY"}, "errors": {"ERRORS/S"}}

func formatRounded(n float64) string { return fmt.Sprintf("%.0f", n) }

// formatErrorRate does not round a failure every few seconds to none.
func formatErrorRate(n float64) string {
	if n >= 0.05 && n < 0.95 {
		return fmt.Sprintf("%.1f", n)
	}
	return formatRounded(n)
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

func binarySize(bytes float64) string { return humanize.IBytes(uint64(max(bytes, 0))) }

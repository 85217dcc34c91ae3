package history

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/clipperhouse/displaywidth"
)

const timeLayout = "2006-01-02T15:04:05.000Z07:00"

// Print writes the history as text.
func (h *History) Print(out io.Writer) error {
	if len(h.Changes) == 0 {
		during := ""
		if h.hasTimeRange {
			during = " in that time"
		} else if h.hasZxidRange {
			during = " between those zxids"
		}
		fmt.Fprintf(out, "Nothing in the log is about %s%s.\n", quoteIfNeeded(h.Path), during)
	} else if err := h.writeTable(out); err != nil {
		return err
	}
	switch {
	case h.FirstZxid == "":
		fmt.Fprintln(out, "The log is empty: earlier changes are in a checkpoint, which has only their result.")
	case !h.ReachesFirstTxn && !h.hasFromZxid:
		fmt.Fprintf(out, "The log begins at %s (written %s). Earlier changes are not in the log.\n", h.FirstZxid, h.Since.Local().Format(timeLayout))
	}
	for _, gap := range h.Gaps {
		fmt.Fprintf(out, "What was written between zxids %s and %s is not in the backup.\n", gap.AfterZxid, gap.BeforeZxid)
		if gap.Reason != "" {
			fmt.Fprintf(out, "The reason: %s.\n", gap.Reason)
		}
	}
	if h.UndoHint != nil {
		if h.undoWindow != nil && h.UndoHint.zxid >= h.ReplayableFrom {
			fmt.Fprintln(out, h.undoWindow.describe(h.ReachesFirstTxn, time.Now()))
		}
		fmt.Fprintf(out, "To undo the deletion of %s, print a plan with this command:\n  %s\n", quoteIfNeeded(h.UndoHint.Path), h.UndoHint.Command)
	}
	return nil
}

func (h *History) writeTable(out io.Writer) error {
	rows := [][]string{{"TIME", "ZXID", "SESSION", "OPERATION", "RESULT", "PATH", "IDENTITY"}}
	var unknown, open, valueless, unnamed bool
	for _, c := range h.Changes {
		result := c.Result
		unknown = unknown || result == ResultUnknown
		if !c.Committed {
			result, open = result+"*", true
		}
		var who []string
		for _, id := range c.Identity {
			who = append(who, quoteIfNeeded(id))
		}
		rows = append(rows,
			[]string{c.Time.Local().Format(timeLayout), c.Zxid, cmp.Or(c.Session, "server"), c.Operation, result,
				quoteIfNeeded(c.Path), strings.Join(who, " ")})
		if c.Old != nil {
			rows = append(rows, []string{"    old: " + c.Old.String()})
		}
		if c.New != nil {
			rows = append(rows, []string{"    new: " + c.New.String()})
		}
		if c.Requested != nil {
			rows = append(rows, []string{"    requested: " + c.Requested.String()})
		}
		valueless = valueless || h.values && c.Old == nil && c.New == nil && (c.Result == "ok" || c.Result == ResultUnknown)
		unnamed = unnamed || c.isUnnamed
	}
	if err := writeTable(out, rows); err != nil {
		return err
	}
	if open {
		fmt.Fprintln(out, "* This server does not know yet whether it was committed.")
	}
	if valueless {
		fmt.Fprintln(out, "Before the server's last checkpoint, the log has only the requested values. A backup has the old ones too: name it with --data.")
	}
	if unnamed {
		fmt.Fprintln(out, unknownSequence+": the sequence number is not known, because the znode is not in the last checkpoint.")
	}
	if unknown {
		fmt.Fprintln(out, "unknown: the request is older than the last checkpoint, and may have been refused.")
	}
	return nil
}

// maxColumnWidth caps a column's width. Longer cells, such as very long paths, overflow instead of widening every row.
const maxColumnWidth = 100

// writeTable writes rows as a table. It measures the width on a terminal, where a Korean letter, for instance, takes two columns.
func writeTable(out io.Writer, rows [][]string) error {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			if width := displaywidth.String(cell); width <= maxColumnWidth && len(row) > 1 {
				widths[i] = max(widths[i], width)
			}
		}
	}
	w := bufio.NewWriter(out)
	for _, row := range rows {
		for i, cell := range row {
			end := "\n"
			if i < len(row)-1 {
				end = strings.Repeat(" ", max(widths[i]-displaywidth.String(cell), 0)+2)
			}
			if _, err := w.WriteString(cell + end); err != nil {
				return err
			}
		}
	}
	return w.Flush()
}

// quoteIfNeeded quotes client-supplied text that has spaces, an asterisk or non-printing characters.
func quoteIfNeeded(s string) string {
	if q := strconv.Quote(s); q != `"`+s+`"` || strings.ContainsAny(s, " *") || s == "" {
		return q
	}
	return s
}

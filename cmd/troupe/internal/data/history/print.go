package history

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"iter"
	"slices"
	"strconv"
	"strings"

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
	h.printUndo(out)
	return nil
}

// printUndo ends the output with the command, so that a script can take the last line.
func (h *History) printUndo(out io.Writer) {
	if d := h.earlierDeletion; d != nil {
		fmt.Fprintf(out, "To undo the earlier deletion of %s, repeat this command with --to-zxid %v.\n", quoteIfNeeded(d.Path), d.change.Last)
	}
	if hint := h.UndoHint; hint != nil && hint.MayBePartial {
		fmt.Fprintf(out, "The undo may be incomplete: the session may have begun to delete in the missing part of the log, and the command restores only "+
			"the deletes from %v on. Restore any others from a backup, with 'troupe restore --path' and --time.\n", hint.change.First)
	}
	switch hint := h.UndoHint; {
	case h.lacksChangeStart:
		fmt.Fprintln(out, "The last change has many requests, and began before this log. To undo it, name a backup with --data.")
	case hint == nil:
	case hint.isDeletion:
		fmt.Fprintf(out, "To undo the deletion of %s, print a plan with this command:\n  %s\n", quoteIfNeeded(hint.Path), hint.Command)
	default:
		fmt.Fprintf(out, "To undo the last change of %s, print a plan with this command:\n  %s\n", quoteIfNeeded(hint.Path), hint.Command)
	}
}

func (h *History) writeTable(out io.Writer) error {
	if err := writeTable(out, h.rows); err != nil {
		return err
	}
	if slices.ContainsFunc(h.Changes, func(c Change) bool { return !c.Committed }) {
		fmt.Fprintln(out, "* This server does not know yet whether it was committed.")
	}
	if slices.ContainsFunc(h.Changes, func(c Change) bool { return c.Result == "" }) {
		fmt.Fprintln(out, noResult+": the request is older than the server's oldest checkpoint, so it has no result here, and may have failed. "+
			"A backup has the results and the old values: name it with --data.")
	}
	if slices.ContainsFunc(h.Changes, func(c Change) bool { return c.isUnnamed }) {
		fmt.Fprintln(out, unknownSequence+": the sequence number is part of that result.")
	}
	return nil
}

// noResult is what the table has in place of the result of a request that cannot be replayed.
const noResult = "-"

// rows returns the table's rows. That of a value has one cell.
func (h *History) rows(withValues bool) iter.Seq[[]string] {
	return func(yield func([]string) bool) {
		if !yield([]string{"TIME", "ZXID", "SESSION", "OPERATION", "RESULT", "PATH", "IDENTITY"}) {
			return
		}
		for i := range h.Changes {
			c := &h.Changes[i]
			goOn := yield(c.row())
			if withValues && c.Old != nil {
				goOn = goOn && yield([]string{"    old: " + c.Old.String()})
			}
			if withValues && c.New != nil {
				goOn = goOn && yield([]string{"    new: " + c.New.String()})
			}
			if withValues && c.Requested != nil {
				goOn = goOn && yield([]string{"    requested: " + c.Requested.String()})
			}
			if !goOn {
				return
			}
		}
	}
}

func (c *Change) row() []string {
	result := cmp.Or(c.Result, noResult)
	if !c.Committed {
		result += "*"
	}
	var who []string
	for _, id := range c.Identity {
		who = append(who, quoteIfNeeded(id))
	}
	return []string{c.Time.Local().Format(timeLayout), c.Zxid, cmp.Or(c.Session, "server"), c.Operation, result, quoteIfNeeded(c.Path), strings.Join(who, " ")}
}

// maxColumnWidth caps a column's width. Longer cells, such as very long paths, overflow instead of widening every row.
const maxColumnWidth = 100

// writeTable writes rows as a table. It measures the width on a terminal, where a Korean letter, for instance, takes two columns.
func writeTable(out io.Writer, rows func(withValues bool) iter.Seq[[]string]) error {
	var widths []int
	for row := range rows(false) {
		if widths == nil {
			widths = make([]int, len(row))
		}
		for i, cell := range row {
			if width := displaywidth.String(cell); width <= maxColumnWidth {
				widths[i] = max(widths[i], width)
			}
		}
	}
	w := bufio.NewWriter(out)
	for row := range rows(true) {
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

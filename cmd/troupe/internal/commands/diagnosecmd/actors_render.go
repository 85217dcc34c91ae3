package diagnosecmd

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"troupe/actors/supervise"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
)

// renderActors returns the view for a terminal of the given width; 0 means unlimited.
func renderActors(r actorsResult, width int) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "server %d: %s\n", r.Server, output.QuoteIfUnprintable(cmp.Or(r.Mode, "not serving")))
	actorTable(r.Actors).FitToWidth(width, []string{"AGE", "MSG/S", "FAILURES"}).Write(&b)
	b.WriteByte('\n')
	if len(r.Failures) == 0 {
		b.WriteString("No actor has failed.\n")
	} else {
		failureTable(r.Failures).FitToWidth(width, []string{"MESSAGE"}).Write(&b)
	}
	b.WriteString(strings.Join(target.MissingServers(r.Servers), ""))
	return b.Bytes()
}

func actorTable(actors []supervise.Row) output.Table {
	rows := output.Table{{"ACTOR", "AGE", "MAILBOX", "MSG/S", "BUSY", "FAILURES", "STUCK IN"}}
	for i, a := range actors {
		name := branches(actors[i:]) + output.QuoteIfUnprintable(a.Name.String())
		if a.Count != 1 {
			name += fmt.Sprint(" x ", a.Count)
		}
		stuck := ""
		if a.Stuck != nil {
			stuck = output.QuoteIfUnprintable(a.Stuck.MessageType) + " for " + formatSeconds(a.Stuck.Seconds)
		}
		rows = append(rows, []string{name, formatSeconds(a.AgeSeconds), fmt.Sprint(a.Mailbox), formatRounded(a.MessagesPerSecond),
			formatRounded(100*a.Busy) + " %", fmt.Sprint(a.Failures), stuck})
	}
	return rows
}

// branches draws the lines to the left of the first of the remaining rows.
func branches(remaining []supervise.Row) (lines string) {
	own, below := remaining[0].Depth, remaining[1:]
	for depth := 1; depth <= own; depth++ {
		next := slices.IndexFunc(below, func(r supervise.Row) bool { return r.Depth <= depth })
		continues := next >= 0 && below[next].Depth == depth
		switch {
		case depth == own && continues:
			lines += "├─ "
		case depth == own:
			lines += "└─ "
		case continues:
			lines += "│  "
		default:
			lines += "   "
		}
	}
	return lines
}

// failureTable lists the latest failure first, since a terminal cuts off the end.
func failureTable(failures []serverFailure) output.Table {
	rows := output.Table{{"FAILED", "SERVER", "ACTOR", "MESSAGE", "SUPERVISOR", "OUTAGE"}}
	for _, f := range slices.Backward(failures) {
		var outage string
		switch {
		case f.RecoverySeconds == nil:
			outage = "ongoing"
		case *f.RecoverySeconds == 0:
			outage = "none"
		default:
			outage = formatSeconds(*f.RecoverySeconds)
		}
		rows = append(rows, []string{f.Time.Local().Format(time.Stamp), fmt.Sprint(int64(f.Server)), output.QuoteIfUnprintable(f.Name.String()),
			output.QuoteIfUnprintable(f.MessageType), output.QuoteIfUnprintable(f.Action.Text()), outage})
	}
	return rows
}

// formatSeconds formats a duration in one unit.
func formatSeconds(seconds float64) string {
	switch d := time.Duration(seconds * float64(time.Second)); {
	case d < time.Second:
		return fmt.Sprintf("%.0f ms", seconds*1000)
	case d < 10*time.Second:
		return fmt.Sprintf("%.1f s", seconds)
	case d < 2*time.Minute:
		return fmt.Sprint(int(seconds), " s")
	case d < 2*time.Hour:
		return fmt.Sprint(int(d.Minutes()), " min")
	case d < 48*time.Hour:
		return fmt.Sprint(int(d.Hours()), " h")
	default:
		return fmt.Sprint(int(d.Hours()/24), " d")
	}
}

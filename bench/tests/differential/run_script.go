package differential

import (
	"fmt"
	"slices"
	"strings"
)

// RunScript runs all steps of a script on fresh servers, and returns a copy of the script with their replies.
func RunScript(s *Script, target *Target) (*Script, error) {
	defer target.Close()
	played := *s
	played.Lines = slices.Clone(s.Lines)
	for i := range played.Lines {
		line := &played.Lines[i]
		line.WantReplies, line.WantEnsembleReplies = nil, nil
		if line.ScriptStep == nil {
			continue
		}
		got, err := target.Run(line.ScriptStep)
		if err != nil {
			return &played, fmt.Errorf("%s.txt:%d: %s: %w", s.Name, line.Number, line.Text, err)
		}
		line.WantReplies = got
	}
	return &played, nil
}

// MergeReplies combines the replies of a standalone server and of an ensemble into one script.
func MergeReplies(standalone, ensemble *Script) *Script {
	merged := *standalone
	merged.Lines = slices.Clone(standalone.Lines)
	for i, line := range ensemble.Lines {
		if !slices.Equal(line.WantReplies, merged.Lines[i].WantReplies) {
			merged.Lines[i].WantEnsembleReplies = line.WantReplies
		}
	}
	return &merged
}

// Difference is a step that two servers answered differently.
type Difference struct {
	Location      string // file and line, if it is from a script
	StepText      string
	ApacheReplies []string
	TroupeReplies []string
}

// String shows the step and the two replies, from their first difference on.
func (d Difference) String() string {
	var b strings.Builder
	if d.Location != "" {
		b.WriteString(d.Location + ": ")
	}
	b.WriteString(d.StepText + "\n")
	alike := 0
	for alike < min(len(d.ApacheReplies), len(d.TroupeReplies)) && d.ApacheReplies[alike] == d.TroupeReplies[alike] {
		fmt.Fprintf(&b, "    both: %s\n", d.ApacheReplies[alike])
		alike++
	}
	for _, line := range d.ApacheReplies[alike:] {
		fmt.Fprintf(&b, "  apache: %s\n", line)
	}
	for _, line := range d.TroupeReplies[alike:] {
		fmt.Fprintf(&b, "  troupe: %s\n", line)
	}
	return b.String()
}

// lineComparer returns an equality function for the output lines of a step. It ignores which connection, other than the
// requester, first sees a new zxid, because that is nondeterministic in an ensemble.
func lineComparer(requester string) func(a, b string) bool {
	const rise = " ping ok @"
	return func(a, b string) bool {
		who, at, is := strings.Cut(a, rise)
		other, when, too := strings.Cut(b, rise)
		return a == b || is && too && at == when && who != requester && other != requester
	}
}

// Compare compares the replies recorded from Apache ZooKeeper with another server's replies to the same script. It
// returns the unintended differences, and counts the intended ones by name.
func Compare(recorded, played *Script, ensemble bool) (differences []Difference, explained map[string]int) {
	explained = make(map[string]int)
	for i, want := range recorded.Lines {
		got := played.Lines[i]
		answers := want.answers(ensemble)
		if want.ScriptStep == nil || slices.EqualFunc(answers, got.WantReplies, lineComparer(want.ScriptStep.ConnName)) {
			continue
		}
		if e := intendedDifferenceFor(want.Text, answers, got.WantReplies); e != nil {
			explained[e.Name]++
			continue
		}
		where := fmt.Sprintf("%s.txt:%d", recorded.Name, want.Number)
		differences = append(differences, Difference{where, want.Text, answers, got.WantReplies})
	}
	return differences, explained
}

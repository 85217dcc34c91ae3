package sweep

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
)

// progress tells the user how far a sweep is. A step is one share of reads at one ensemble size.
type progress struct {
	out         io.Writer
	options     *Options
	plan        []load.Ensemble
	start, step time.Duration // the estimates for starting the ensembles of one size, and for one step
	done        int
}

// estimate returns how long the given number of steps are expected to take.
func (p *progress) estimate(steps int) time.Duration {
	starts := (steps + len(p.options.ReadPercents) - 1) / len(p.options.ReadPercents)
	return time.Duration(starts)*p.start + time.Duration(steps)*p.step
}

func (p *progress) steps() int { return len(p.plan) * len(p.options.ReadPercents) }

// announce says what the sweep measures, and how long that takes.
func (p *progress) announce() error {
	const long = 5 * time.Minute
	total := p.estimate(p.steps())
	advice := ""
	if total > long && !p.options.Brief {
		advice = " For a first answer, use --quick."
	}
	what := fmt.Sprintf("ensembles of %s servers", joinNumbers(p.options.EnsembleSizes))
	if p.options.isExternal() {
		what = p.name(p.plan[0])
	} else if slices.Max(p.options.ObserverCounts) > 0 {
		what += fmt.Sprintf(" and %s observers", joinNumbers(p.options.ObserverCounts))
	}
	return report.Progressf(p.out, "Measuring %s with %s %% reads. This takes about %s.%s",
		what, joinNumbers(p.options.ReadPercents), formatEstimate(total), advice)
}

func (p *progress) name(e load.Ensemble) string {
	if p.options.isExternal() {
		return "the running ensemble"
	}
	return sizeName(e.Voters, e.Observers)
}

// stepDone reports that the next step is done, and the remaining time at the pace so far.
func (p *progress) stepDone(elapsed time.Duration) error {
	ensemble := p.plan[p.done/len(p.options.ReadPercents)]
	percent := p.options.ReadPercents[p.done%len(p.options.ReadPercents)]
	p.done++
	left := ""
	if p.done < p.steps() {
		pace := float64(elapsed) / float64(p.estimate(p.done))
		left = fmt.Sprintf("; about %s left", formatEstimate(time.Duration(pace*float64(p.estimate(p.steps())-p.estimate(p.done)))))
	}
	return report.Progressf(p.out, "[%d/%d] measured %s with %d %% reads%s", p.done, p.steps(), p.name(ensemble), percent, left)
}

// formatEstimate rounds a duration, so that it claims no more precision than it has.
func formatEstimate(d time.Duration) string {
	if d < 100*time.Second {
		return fmt.Sprintf("%.0f seconds", max(d.Round(5*time.Second), 5*time.Second).Seconds())
	}
	return fmt.Sprintf("%.0f minutes", d.Minutes())
}

func joinNumbers(all []int) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(all), "[]"), " ", ", ")
}

package main

import (
	"fmt"
	"slices"

	"troupe/bench/load"
	"troupe/bench/report"
)

// transport names the way in which a ZooKeeper target has served its clients.
func transport(target string, clientTLS bool) string {
	if target == load.ApacheNetty || clientTLS { // NIO has no TLS
		return "Netty"
	}
	return "NIO"
}

func systemName(target string, clientTLS bool) string {
	if target == load.Troupe {
		return "Troupe"
	}
	return "ZooKeeper with " + transport(target, clientTLS)
}

// rateComparison compares one row of Troupe with that of the faster ZooKeeper.
type rateComparison struct {
	targets []load.TargetSamples // Troupe, and that ZooKeeper if one was measured
	against string               // its transport
	// ratio is that of the two median rates, so that it agrees with them. Its range is that of the rounds' ratios, without
	// the lowest and the highest fifth.
	ratio report.Spread
}

func compareRates(row load.WorkloadResults, s load.Settings) rateComparison {
	zooKeeper := row.FastestZooKeeper()
	c := rateComparison{against: transport(zooKeeper, s.TLS)}
	for _, name := range []string{load.Troupe, zooKeeper} {
		if t := row.SamplesOf(name); t != nil {
			c.targets = append(c.targets, *t)
		}
	}
	ratios := slices.Sorted(slices.Values(row.RatiosByRound(load.Troupe, zooKeeper)))
	outliers := len(ratios) / 5
	c.ratio = report.SpreadOf(ratios[outliers : len(ratios)-outliers])
	c.ratio.Median = row.ThroughputRatio(load.Troupe, zooKeeper)
	c.ratio.Low = min(c.ratio.Low, c.ratio.Median)
	c.ratio.High = max(c.ratio.High, c.ratio.Median)
	return c
}

func isClose(ratio float64) bool { return ratio > 0.9 && ratio < 1.1 }

func (c rateComparison) isTie() bool {
	return isClose(c.ratio.Median) || c.ratio.Overlaps(report.Spread{Low: 1, High: 1})
}

// cell is the ratio in the manual.
func (c rateComparison) cell() string {
	text := c.ratio.String()
	if c.isTie() {
		text += ", a tie"
	}
	if slices.ContainsFunc(c.targets, func(t load.TargetSamples) bool { return t.Drifts }) {
		text += " †"
	}
	return text
}

// headline is the ratio in the README.
func (c rateComparison) headline() string {
	if c.isTie() {
		return fmt.Sprintf("a tie (%s)", c.against)
	}
	return fmt.Sprintf("%.1f times (%s)", c.ratio.Median, c.against)
}

// costs holds a metric of which less is better, by target.
type costs map[string]report.Spread

// compare sets Troupe beside the better ZooKeeper, as in "1.16 / 3.21 (Netty), a tie".
func (c costs) compare(clientTLS bool) string {
	best := load.Apache
	if netty, ok := c[load.ApacheNetty]; ok && netty.Median < c[best].Median {
		best = load.ApacheNetty
	}
	ours := c[load.Troupe]
	theirs, ok := c[best]
	if !ok {
		return report.FormatNumber(ours.Median)
	}
	text := fmt.Sprintf("%s / %s (%s)", report.FormatNumber(ours.Median), report.FormatNumber(theirs.Median), transport(best, clientTLS))
	if isClose(ours.Median/theirs.Median) || ours.Overlaps(theirs) {
		text += ", a tie"
	}
	return text
}

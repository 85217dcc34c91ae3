package main

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/dustin/go-humanize/english"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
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
	against string               // its transport, or ""
	// ratio is that of the two median rates, so that it agrees with them. Its range is that of the rounds' ratios, without
	// the lowest and the highest fifth.
	ratio report.Spread
}

func compareRates(row load.WorkloadResults, s load.Settings) rateComparison {
	zooKeeper := row.FastestZooKeeper()
	var c rateComparison
	if row.SamplesOf(zooKeeper) != nil {
		c.against = transport(zooKeeper, s.TLS)
	}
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

// outcome says how Troupe has done against ZooKeeper. It is empty if ZooKeeper was not measured.
type outcome string

const (
	win  outcome = "a win"
	tie  outcome = "a tie"
	loss outcome = "a loss"
)

// label adds a tie or a loss to a figure.
func (o outcome) label(figure string) string {
	if o == tie || o == loss {
		return figure + ", " + string(o)
	}
	return figure
}

func isClose(ratio float64) bool { return ratio > 0.9 && ratio < 1.1 }

func (c rateComparison) outcome() outcome {
	switch {
	case c.against == "":
		return ""
	case isClose(c.ratio.Median), c.ratio.Overlaps(report.Spread{Low: 1, High: 1}):
		return tie
	case c.ratio.Median < 1:
		return loss
	}
	return win
}

// cell is the ratio in the manual.
func (c rateComparison) cell() string {
	return markDrift(c.outcome().label(c.ratio.String()), c.targets...)
}

// markDrift marks a figure if the cost of one of its targets had not levelled off.
func markDrift(figure string, targets ...load.TargetSamples) string {
	if slices.ContainsFunc(targets, func(t load.TargetSamples) bool { return t.Drifts }) {
		return figure + " †"
	}
	return figure
}

// costs holds a metric of which less is better, by target.
type costs map[string]report.Spread

// costComparison sets Troupe beside the better ZooKeeper.
type costComparison struct {
	ours, theirs string
	against      string // ZooKeeper's transport, or "" if it was not measured
	outcome      outcome
}

func (c costs) compare(clientTLS bool) costComparison {
	best := load.Apache
	if netty, ok := c[load.ApacheNetty]; ok && netty.Median < c[best].Median {
		best = load.ApacheNetty
	}
	ours := c[load.Troupe]
	found := costComparison{ours: report.FormatNumber(ours.Median)}
	theirs, ok := c[best]
	if !ok {
		return found
	}
	found.theirs = report.FormatNumber(theirs.Median)
	found.against = transport(best, clientTLS)
	switch {
	case isClose(ours.Median / theirs.Median), ours.Overlaps(theirs):
		found.outcome = tie
	case ours.Median > theirs.Median:
		found.outcome = loss
	default:
		found.outcome = win
	}
	return found
}

// cell is the comparison in the manual, as in "1.16 / 3.21, a tie".
func (c costComparison) cell() string {
	if c.against == "" {
		return c.ours
	}
	return c.outcome.label(c.ours + " / " + c.theirs)
}

// describeTransports says once for a table which transport ZooKeeper's figure in each row comes from.
func describeTransports(byRow []string) string {
	if len(byRow) == 0 || byRow[0] == "" {
		return ""
	}
	var otherRows []string
	other := ""
	for i, name := range byRow {
		if name != byRow[0] {
			other = name
			otherRows = append(otherRows, strconv.Itoa(i+1))
		}
	}
	if other == "" {
		return fmt.Sprintf("ZooKeeper's figures are with %s. ", byRow[0])
	}
	return fmt.Sprintf("ZooKeeper's figures are with %s, and with %s in %s %s. ",
		byRow[0], other, english.PluralWord(len(otherRows), "row", ""), english.WordSeries(otherRows, "and"))
}

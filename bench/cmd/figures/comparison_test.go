package main

import (
	"testing"

	"troupe/bench/internal/load"
)

func TestCompareRates_TakesTheFasterZooKeeperAndAgreesWithItsRates(t *testing.T) {
	type rates = []float64
	for want, c := range map[string]struct {
		troupe, nio, netty rates
		tls                bool
	}{
		"600 / 300: 2.00; Netty":       {troupe: rates{600}, nio: rates{100}, netty: rates{300}},
		"600 / 800: 0.75, a loss; NIO": {troupe: rates{600}, nio: rates{800}, netty: rates{300}},
		"600 / 200: 3.00; Netty":       {troupe: rates{600}, nio: rates{200}, tls: true},
		"630 / 600: 1.05, a tie; NIO":  {troupe: rates{630}, nio: rates{600}},
		// The median of the rounds' ratios is 0.90.
		"800 / 500: 1.60 (0.50 to 1.60), a tie; NIO": {troupe: rates{200, 800, 900}, nio: rates{400, 500, 1000}},
		"600 / 300: 2.00 (2.00 to 2.00); NIO":        {troupe: rates{600, 600, 100, 600, 600}, nio: rates{300, 300, 300, 300, 300}},
	} {
		var row load.WorkloadResults
		for name, all := range map[string]rates{load.Troupe: c.troupe, load.Apache: c.nio, load.ApacheNetty: c.netty} {
			runs := load.TargetSamples{Target: name}
			for _, rate := range all {
				runs.Add(load.Sample{OpsPerSecond: rate, ServerCPU: 1})
			}
			if all != nil {
				row.Targets = append(row.Targets, runs)
			}
		}
		found := compareRates(row, load.Settings{TLS: c.tls})
		if got := pair(found.targets, rate) + ": " + found.cell() + "; " + found.against; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestCosts_TakeTheBetterZooKeeper(t *testing.T) {
	for want, c := range map[string]costs{
		"100; ":                     {load.Troupe: once(100)},
		"100 / 200; Netty":          {load.Troupe: once(100), load.Apache: once(300), load.ApacheNetty: once(200)},
		"100 / 105, a tie; NIO":     {load.Troupe: once(100), load.Apache: once(105), load.ApacheNetty: once(200)},
		"100 / 80.0, a loss; Netty": {load.Troupe: once(100), load.Apache: once(300), load.ApacheNetty: once(80)},
		"100 / 300, a tie; NIO":     {load.Troupe: once(100), load.Apache: {Median: 300, Low: 90, High: 400}},
	} {
		found := c.compare(false)
		if got := found.cell() + "; " + found.against; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestDescribeTransports_NamesEachOnce(t *testing.T) {
	for want, byRow := range map[string][]string{
		"":                                     {"", ""},
		"ZooKeeper's figures are with Netty. ": {"Netty", "Netty"},
		"ZooKeeper's figures are with Netty, and with NIO in rows 2 and 4. ": {"Netty", "NIO", "Netty", "NIO"},
	} {
		if got := describeTransports(byRow); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

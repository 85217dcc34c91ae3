package chart

import (
	"fmt"
	"image/color"
	"math"
	"slices"

	g "maragu.dev/gomponents"
)

// Lanes is a timeline of labelled bars. It is drawn in HTML, so that its labels can be searched, and its bars have tooltips.
type Lanes struct {
	Title   string
	Seconds float64 // the length of the time axis
	Events  []Bar   // are named above the lanes, and shade them
	Lanes   []Lane
}

// Lane has as many rows as its bars need, up to maxRows.
type Lane struct {
	Name string
	Bars []Bar // by their start
}

// Bar is a period, in seconds.
type Bar struct {
	From, To       float64
	Label, Tooltip string
	Color          color.RGBA
	Hatched        [][2]float64 // parts of the period
	IsCrossed      bool         // it ends with a cross
}

const (
	maxRows = 8
	// letterWidth is the share of the time axis that a letter of an event's label takes.
	letterWidth = 0.0075
)

const lanesStyle = `
.lanes { position: relative; margin: 1em 90px 1em 210px; min-width: 880px; font-size: 12px; line-height: 16px; }
.lane { position: relative; border-top: 1px solid #ddd; padding: 2px 0; }
.lane > b { position: absolute; right: 100%; top: 4px; width: 202px; padding-right: 8px; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
.lane > div { position: relative; height: 20px; }
.lanes span { position: absolute; top: 2px; height: 16px; min-width: 1px; white-space: nowrap; text-indent: 3px; }
.lanes .shade { top: 0; height: 100%; background: #d030301c; }
.lanes .event { background: #d0303040; }
.lanes .bar { color: #fff; text-indent: 0; overflow: hidden; }
.lanes .bar b { position: relative; z-index: 1; padding: 1px 2px; background: inherit; }
.lanes .hatch { background: repeating-linear-gradient(135deg, #fffd 0 3px, #fff4 3px 5px); pointer-events: none; }
.lanes .cross { margin-left: -12px; font-size: 18px; font-weight: 700; z-index: 2; }
.lanes .tick { border-left: 1px solid #888; }
`

// Figure returns the timeline as an element of a page.
func (l Lanes) Figure() g.Node {
	endOfLabel := func(b Bar) float64 { return max(b.To, b.From+float64(len(b.Label))*letterWidth*l.Seconds) }
	return g.El("figure", g.Attr("class", "lanes"), g.Attr("aria-label", l.Title),
		g.Map(l.Events, func(b Bar) g.Node { return l.span("shade", b.From, b.To, "") }),
		Lane{Bars: l.Events}.html(endOfLabel, func(b Bar) g.Node {
			return l.span("event", b.From, b.To, "", g.Attr("title", b.Tooltip), g.Text(b.Label))
		}),
		g.Map(l.Lanes, func(lane Lane) g.Node { return lane.html(func(b Bar) float64 { return b.To }, l.bar) }),
		g.El("div", g.Attr("class", "lane"), g.El("div", l.ticks())))
}

// html puts each bar into the first row that is free.
func (l Lane) html(end func(Bar) float64, draw func(Bar) g.Node) g.Node {
	rows := []g.Group{nil}
	freeFrom := []float64{0}
	omitted := 0
	for _, b := range l.Bars {
		switch i := slices.IndexFunc(freeFrom, func(free float64) bool { return free <= b.From }); {
		case i >= 0:
			rows[i] = append(rows[i], draw(b))
			freeFrom[i] = end(b)
		case len(rows) < maxRows:
			rows = append(rows, g.Group{draw(b)})
			freeFrom = append(freeFrom, end(b))
		default:
			omitted++
		}
	}
	return g.El("div", g.Attr("class", "lane"), g.El("b", g.Attr("title", l.Name), g.Text(l.Name)),
		g.Map(rows, func(row g.Group) g.Node { return g.El("div", row) }),
		g.If(omitted > 0, g.El("div", g.Textf("and %d more", omitted))))
}

func (l Lanes) bar(b Bar) g.Node {
	c := orGrey(b.Color)
	return g.Group{
		l.span("bar", b.From, b.To, fmt.Sprintf("background:#%02x%02x%02x", c.R, c.G, c.B), g.Attr("title", b.Tooltip), g.El("b", g.Text(b.Label))),
		g.Map(b.Hatched, func(part [2]float64) g.Node { return l.span("hatch", part[0], part[1], "") }),
		g.If(b.IsCrossed, l.span("cross", b.To, b.To, "", g.Text("×"))),
	}
}

// span cuts off what lies beyond the time axis.
func (l Lanes) span(class string, from, to float64, style string, content ...g.Node) g.Node {
	position := fmt.Sprintf("left:%.2f%%;width:%.2f%%;", 100*from/l.Seconds, 100*(min(to, l.Seconds)-from)/l.Seconds)
	return g.If(from <= l.Seconds, g.El("span", g.Attr("class", class), g.Attr("style", position+style), g.Group(content)))
}

func (l Lanes) ticks() (all g.Group) {
	step := math.Pow(10, math.Floor(math.Log10(max(1, l.Seconds/2))))
	for at := 0.0; at < l.Seconds; at += step {
		all = append(all, l.span("tick", at, at, "", g.Textf("%.0f s", at)))
	}
	return all
}

package chaos

import (
	"io"
	"strings"

	g "maragu.dev/gomponents"

	"troupe/bench/internal/application"
	"troupe/bench/internal/chart"
)

const pageStyle = `
h1 { font-size: 1.4em; padding: .6em .8em; border-left: 8px solid #1a7f37; background: #e9f7ec; }
h1.failed { border-color: #c62828; background: #fdecea; }
h1.doubt { border-color: #b26a00; background: #fff4e0; }
section.failure { border-left: 3px solid #c62828; padding-left: 1em; }
h1, p { overflow-wrap: anywhere; }
body > details > summary { font-size: 1.2em; font-weight: 600; margin: .8em 0; cursor: pointer; }
td { white-space: nowrap; }
td:last-child, .left-out td, .failure td:nth-child(5) { white-space: pre-wrap; }
.failure td:last-child, .log td:last-child { overflow-wrap: anywhere; }
.left-out td { min-width: 19em; }
.log td:last-child { width: 100%; }
.log td { border: 0; padding: .1em .8em; color: #0b5394; }
.log [data-kind=output] td { color: inherit; font-family: monospace; }
.log [data-kind=fault] td { color: inherit; background: #fbe9dc; font-weight: 600; }
`

const logTitle = "The command's output and sessions"

// writeHTML writes report.html.
func (d *Document) writeHTML(w io.Writer) error {
	outcome := d.outcome()
	body := g.Group{d.leftOutHTML(), g.Map(d.failures(), failure.html), element("h2", "The run"), d.ensembleHTML()}
	if app := d.application; app != nil {
		hasEnsembleFailed := len(outcome.violated) > 0
		body = g.Group{
			app.timelineHTML(d.events),
			g.Map(d.failures(), failure.html),
			d.checkTable(true).html("h2"),
			g.Map(app.notes(), paragraph),
			folded(logTitle, false, d.logHTML()),
			folded("The ensemble, and all faults", hasEnsembleFailed, d.ensembleHTML(), d.leftOutHTML()),
		}
	}
	var class g.Node
	if outcome.hasFailed() {
		class = g.Attr("class", "failed")
	} else if len(outcome.doubts) > 0 {
		class = g.Attr("class", "doubt")
	}
	return chart.WritePage(w, "troupe chaos: "+outcome.verdict(), pageStyle,
		g.El("h1", class, g.Text(outcome.verdict())),
		paragraph("Version: "+d.versions()+". To repeat the run:"),
		element("pre", d.Repeat),
		body)
}

func (d *Document) leftOutHTML() g.Node {
	leftOut := table{title: "Left out", headings: []string{"not tested", "reason"}}
	for _, omission := range d.LeftOut {
		leftOut.add(strings.Join(omission.Names, ", "), omission.Reason)
	}
	return g.El("section", g.Attr("class", "left-out"), leftOut.html("h2"))
}

func (d *Document) ensembleHTML() g.Node {
	return g.Group{
		paragraph(d.summary),
		d.outages.html("h3"),
		g.Map(d.notes, paragraph),
		d.faults.html("h3"),
		g.Map(d.charts, chart.Figure),
		d.growth.html("h3"),
		d.checkTable(false).html("h2"),
	}
}

func (d *Document) checkTable(ofApplication bool) table {
	t := table{title: "Checks", headings: []string{"guarantee", "name", "result"}}
	for _, c := range d.checks {
		if isApplicationCheck(c.Name) == ofApplication {
			t.add(c.Sentence, c.Name, c.Result)
		}
	}
	return t
}

func folded(title string, isOpen bool, content ...g.Node) g.Node {
	return g.El("details", g.If(isOpen, g.Attr("open")), element("summary", title), g.Group(content))
}

func element(tag, text string) g.Node { return g.El(tag, g.Text(text)) }
func paragraph(text string) g.Node    { return element("p", text) }

func (t table) html(heading string) g.Node {
	return g.If(len(t.rows) > 0, g.Group{element(heading, t.title), chart.Table(t.headings, t.rows)})
}

func (f failure) html() g.Node {
	return g.El("section", g.Attr("class", "failure"),
		element("h2", "Violated: "+f.guarantee),
		paragraph(f.fault),
		element("pre", f.finding),
		g.Map(f.evidence, func(t table) g.Node { return t.html("h3") }),
		g.If(f.details != "", folded("Details", false, element("pre", f.details))))
}

func (d *Document) logHTML() g.Node {
	row := func(entry application.Entry) g.Node {
		return g.El("tr", g.Attr("data-kind", string(entry.Kind)),
			element("td", timestamp(entry.At)), element("td", string(entry.Kind)), element("td", entry.Text))
	}
	return g.El("table", g.Attr("class", "log"),
		g.El("thead", g.El("tr", element("th", "time"), element("th", "kind"), element("th", "event"))),
		g.El("tbody", g.Map(d.application.logWith(d.events), row)))
}

package chart

import (
	"fmt"
	"io"

	g "maragu.dev/gomponents"
)

const pageStyle = `
body { font: 15px/1.45 system-ui, sans-serif; color: #222; background: #fff; max-width: 1200px; margin: 2em auto; padding: 0 1em; }
figure { margin: 1em 0; }
table { border-collapse: collapse; margin: 1em 0; font-variant-numeric: tabular-nums; }
th, td { border-bottom: 1px solid #ddd; padding: .3em .8em; text-align: left; vertical-align: top; }
pre { background: #f6f6f6; padding: 1em; white-space: pre-wrap; overflow-wrap: anywhere; }
`

// WritePage writes an HTML page that runs no script and loads nothing. css is trusted, and extends the default style.
//
// It does not use html/template, which calls methods by name: the linker would then have to keep all methods of the
// binary, which make up a fifth of its size.
func WritePage(w io.Writer, title, css string, body ...g.Node) error {
	head := g.El("head",
		g.El("meta", g.Attr("charset", "utf-8")),
		g.El("meta", g.Attr("name", "viewport"), g.Attr("content", "width=device-width")),
		g.El("meta", g.Attr("http-equiv", "Content-Security-Policy"), g.Attr("content", "default-src 'none'; style-src 'unsafe-inline'")),
		g.El("title", g.Text(title)),
		g.El("style", g.Raw(pageStyle+lanesStyle+css)))
	return g.Group{g.Raw("<!DOCTYPE html>\n"), g.El("html", g.Attr("lang", "en"), head, g.El("body", body...))}.Render(w)
}

// Figure returns the chart as an element of a page.
func Figure(c Chart) g.Node {
	return g.El("figure", g.Attr("role", "img"), g.Attr("aria-label", c.Title), g.Attr("style", fmt.Sprintf("max-width:%dpx", c.width())), c)
}

// Table returns an HTML table of text.
func Table(headings []string, rows [][]string) g.Node {
	row := func(tag string, cells []string) g.Node {
		return g.El("tr", g.Map(cells, func(cell string) g.Node { return g.El(tag, g.Text(cell)) }))
	}
	return g.El("table",
		g.El("thead", row("th", headings)),
		g.El("tbody", g.Map(rows, func(cells []string) g.Node { return row("td", cells) })))
}

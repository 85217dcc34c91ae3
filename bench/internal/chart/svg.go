package chart

import (
	"cmp"
	"io"
	"slices"

	"github.com/go-analyze/charts/chartdraw"
	"github.com/go-analyze/charts/chartdraw/drawing"
)

// The margins around the plot are fixed, so that stacked charts line up. All sizes are in pixels.
const (
	defaultWidth  = 900
	defaultHeight = 380
	leftMargin    = 85
	rightMargin   = 230 // holds the legend
	topMargin     = 56  // holds the title and the label of the Y axis
	bottomMargin  = 54
	legendRow     = 18
	legendSample  = 26
	xTickSpacing  = 60
	yTickSpacing  = 28
)

// fonts are about as wide as Roboto, with which the library lays the text out. A browser's default may be much wider.
const fonts = "text { font-family: Roboto, Arial, Helvetica, sans-serif !important }"

// canvas is a chart while it is drawn.
type canvas struct {
	renderer chartdraw.Renderer
	plot     chartdraw.Box
	x, y     *scale
}

func (c Chart) width() int { return cmp.Or(c.Width, defaultWidth) }

// Render writes the chart as SVG.
func (c Chart) Render(w io.Writer) error {
	legend := c.legend()
	height := max(cmp.Or(c.Height, defaultHeight), topMargin+legendRow*len(legend))
	plot := chartdraw.Box{Left: leftMargin, Top: topMargin, Right: c.width() - rightMargin, Bottom: height - bottomMargin}
	xs, ys := c.values()
	out := canvas{
		renderer: chartdraw.SVGWithCSS(fonts, "")(c.width(), height),
		plot:     plot,
		x:        newScale(c.X, xs, plot.Width(), max(plot.Width()/xTickSpacing, 2)),
		y:        newScale(c.Y, ys, plot.Height(), max(plot.Height()/yTickSpacing, 3)),
	}
	chartdraw.Draw.Box(out.renderer, chartdraw.Box{Right: c.width(), Bottom: height}, chartdraw.Style{FillColor: drawing.ColorWhite})
	chartdraw.Draw.Text(out.renderer, c.Title, 10, 20, textStyle(12))
	out.drawAxes(c.X.Label, c.Y.Label)
	out.drawSpans(c.Spans)
	for _, s := range c.Series {
		out.drawSeries(s)
	}
	out.drawLegend(legend)
	return out.renderer.Save(w)
}

// values returns what each axis has to cover.
func (c Chart) values() (xs, ys []float64) {
	for _, s := range c.Series {
		for _, p := range s.Points {
			xs = append(xs, p.X)
			ys = append(ys, p.Y, p.Low, p.High)
		}
	}
	for _, s := range c.Spans {
		xs = append(xs, s.From, s.To)
	}
	return xs, ys
}

type legendEntry struct {
	name  string
	style chartdraw.Style
}

func (c Chart) legend() (entries []legendEntry) {
	add := func(name string, style chartdraw.Style) {
		if name != "" && !slices.ContainsFunc(entries, func(e legendEntry) bool { return e.name == name }) {
			entries = append(entries, legendEntry{name, style})
		}
	}
	for _, s := range c.Series {
		add(s.Name, s.stroke())
	}
	for _, s := range c.Spans {
		add(s.Name, chartdraw.Style{StrokeColor: s.fill(), StrokeWidth: 12})
	}
	return entries
}

func (s Series) stroke() chartdraw.Style {
	style := chartdraw.Style{StrokeColor: drawing.Color(orGrey(s.Color)), StrokeWidth: 1.6}
	switch s.Style {
	case Dashed:
		style.StrokeDashArray = []float64{7, 4}
	case Dotted:
		style.StrokeDashArray = []float64{2, 3}
	case Thick:
		style.StrokeWidth = 10
	}
	return style
}

func (s Span) fill() drawing.Color { return drawing.Color(orGrey(s.Color)).WithAlpha(50) }

func textStyle(points float64) chartdraw.Style {
	return chartdraw.Style{Font: chartdraw.GetDefaultFont(), FontSize: points, FontColor: grey(0x22)}
}

func grey(level uint8) drawing.Color { return drawing.Color{R: level, G: level, B: level, A: 0xff} }

func (c *canvas) drawAxes(xLabel, yLabel string) {
	style := textStyle(9.5)
	chartdraw.Draw.Text(c.renderer, yLabel, 10, topMargin-14, style)
	style.StrokeColor = grey(0x66)
	style.StrokeWidth = 1
	grid := chartdraw.Style{StrokeColor: grey(0xe4), StrokeWidth: 1}
	y := chartdraw.YAxis{
		AxisType:       chartdraw.YAxisSecondary, // on the left
		Zero:           chartdraw.GridLine{Style: chartdraw.Hidden()},
		GridLines:      c.y.gridLines(),
		GridMajorStyle: grid,
	}
	y.Render(c.renderer, c.plot, c.y, style, c.y.ticks)
	x := chartdraw.XAxis{Name: xLabel, GridLines: c.x.gridLines(), GridMajorStyle: grid}
	x.Render(c.renderer, c.plot, c.x, style, c.x.ticks)
}

func (c *canvas) drawSpans(spans []Span) {
	const labelWidth = 11
	style := textStyle(8)
	style.TextRotationDegrees = 90
	freeFrom := 0
	for _, s := range slices.SortedStableFunc(slices.Values(spans), func(a, b Span) int { return cmp.Compare(a.From, b.From) }) {
		box := c.plot
		box.Left = c.plot.Left + c.x.pixel(s.From)
		box.Right = max(c.plot.Left+c.x.pixel(s.To), box.Left+1)
		chartdraw.Draw.Box(c.renderer, box, chartdraw.Style{FillColor: s.fill()})
		if s.Label != "" && box.Left >= freeFrom {
			chartdraw.Draw.Text(c.renderer, s.Label, box.Left+3, box.Top+3, style)
			freeFrom = box.Left + labelWidth
		}
	}
}

func (c *canvas) drawSeries(s Series) {
	var segment chartdraw.ContinuousSeries
	flush := func() {
		style := s.stroke()
		if s.Markers || segment.Len() == 1 { // a line through one point would be invisible
			style.DotColor = style.StrokeColor
			style.DotWidth = 2.5
		}
		chartdraw.Draw.LineSeries(c.renderer, c.plot, c.x, c.y, style, segment)
		segment = chartdraw.ContinuousSeries{}
	}
	for _, p := range s.Points {
		if !c.x.shows(p.X) || !c.y.shows(p.Y) {
			flush()
			continue
		}
		segment.XValues = append(segment.XValues, c.x.position(p.X))
		segment.YValues = append(segment.YValues, c.y.position(p.Y))
		if p.Low < p.High {
			c.drawErrorBar(p, s.stroke().StrokeColor)
		}
	}
	flush()
}

func (c *canvas) drawErrorBar(p Point, color drawing.Color) {
	style := chartdraw.Style{StrokeColor: color, StrokeWidth: 1}
	x := c.plot.Left + c.x.pixel(p.X)
	low := c.plot.Bottom - c.y.pixel(p.Low)
	high := c.plot.Bottom - c.y.pixel(p.High)
	c.drawLine(x, low, x, high, style)
	c.drawLine(x-4, low, x+4, low, style)
	c.drawLine(x-4, high, x+4, high, style)
}

func (c *canvas) drawLegend(entries []legendEntry) {
	x := c.plot.Right + 14
	for i, e := range entries {
		y := c.plot.Top + 6 + i*legendRow
		c.drawLine(x, y, x+legendSample, y, e.style)
		chartdraw.Draw.Text(c.renderer, e.name, x+legendSample+6, y+4, textStyle(9))
	}
}

func (c *canvas) drawLine(x1, y1, x2, y2 int, style chartdraw.Style) {
	style.WriteDrawingOptionsToRenderer(c.renderer)
	c.renderer.MoveTo(x1, y1)
	c.renderer.LineTo(x2, y2)
	c.renderer.Stroke()
}

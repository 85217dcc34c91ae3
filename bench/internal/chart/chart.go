// Package chart draws the charts of "troupe bench" and "troupe chaos" as SVG, and lays out the offline HTML page around
// them. All strings that it is given stay text.
//
// It uses go-analyze/charts, which loads its fonts on first use: a server, which is the same binary, pays no memory for
// them.
package chart

import (
	"cmp"
	"image/color"
)

// Chart is a line chart with labelled axes and a legend. Charts of the same width and X range line up when stacked.
type Chart struct {
	Title         string
	X, Y          Axis
	Series        []Series
	Spans         []Span
	Width, Height int // in pixels; 0 selects 900 by 380. The height grows if the legend needs it.
}

// Axis describes an axis. By default it is linear, begins at 0 and covers all points and spans.
type Axis struct {
	Label string  // with the unit
	Max   float64 // if positive, the end of a linear axis; greater values are drawn at the end
	Log   bool    // values that are not positive leave a gap
	Ticks []Tick  // for categories, in ascending order; replaces Max and Log
}

// Tick is a labelled value on an axis.
type Tick struct {
	Value float64
	Label string
}

// Series is a line. Series with the same name share an entry in the legend, and one without a name has none.
type Series struct {
	Name    string
	Color   color.RGBA // see Color; the zero value is dark grey
	Style   LineStyle
	Markers bool // draw a dot at each point
	Points  []Point
}

// Point is a data point. A Y of NaN leaves a gap in the line. If Low is less than High, they are an error bar.
type Point struct{ X, Y, Low, High float64 }

// Span shades a range of the X axis, such as the time of a fault.
type Span struct {
	From, To float64
	Label    string     // written along the span, unless it would cover the previous label
	Name     string     // entry in the legend, as for a Series
	Color    color.RGBA // drawn translucent; the zero value is grey
}

// LineStyle distinguishes lines of the same colour.
type LineStyle int

// The line styles.
const (
	Solid LineStyle = iota
	Dashed
	Dotted
	Thick // a bar in a lane, such as the time for which a server leads
)

// palette begins with Okabe and Ito's colours, which colour-blind people can tell apart.
var palette = [...]color.RGBA{
	{0x00, 0x72, 0xb2, 0xff}, {0xd5, 0x5e, 0x00, 0xff}, {0x00, 0x9e, 0x73, 0xff}, {0xcc, 0x79, 0xa7, 0xff},
	{0xe6, 0x9f, 0x00, 0xff}, {0x56, 0xb4, 0xe9, 0xff}, {0x33, 0x22, 0x88, 0xff}, {0x99, 0x99, 0x33, 0xff},
	{0x88, 0x22, 0x55, 0xff},
}

// Color returns the palette's colour i, counted from 0. The second nine are lighter, and then the colours repeat.
func Color(i int) color.RGBA {
	const n = uint(len(palette))
	c := palette[uint(i)%n]
	if uint(i)/n%2 == 1 {
		return color.RGBA{R: c.R/2 + 0x70, G: c.G/2 + 0x70, B: c.B/2 + 0x70, A: c.A}
	}
	return c
}

func orGrey(c color.RGBA) color.RGBA { return cmp.Or(c, color.RGBA{0x44, 0x44, 0x44, 0xff}) }

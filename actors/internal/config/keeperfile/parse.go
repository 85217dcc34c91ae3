package keeperfile

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"
)

var errTooLarge = errors.New("the configuration has too many elements, or is nested too deeply")

// parse returns the root element of one file.
func parse(file, text string) (root *Element, err error) {
	if isYAML(file) {
		root, err = parseYAML(file, text)
	} else {
		root, err = parseXML(file, text)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	return root, nil
}

func isYAML(file string) bool {
	ending := strings.ToLower(filepath.Ext(file))
	return ending == ".yaml" || ending == ".yml"
}

func parseXML(file, text string) (*Element, error) {
	d := xml.NewDecoder(strings.NewReader(text))
	d.CharsetReader = func(_ string, in io.Reader) (io.Reader, error) { return in, nil } // ignore the declared charset: text is already UTF-8
	document := &Element{}
	open, texts := []*Element{document}, [][]byte{nil}
	for count := 0; ; {
		line, _ := d.InputPos()
		token, err := d.Token()
		if err == io.EOF {
			break
		}
		if err != nil {
			return nil, err
		}
		last := len(open) - 1
		switch t := token.(type) {
		case xml.StartElement:
			count++
			if count > maxElements || len(open) > maxDepth {
				return nil, errTooLarge
			}
			e := &Element{Name: t.Name.Local, File: file, Line: line}
			for _, a := range t.Attr {
				e.set(a.Name.Local, a.Value)
			}
			open[last].Children = append(open[last].Children, e)
			open, texts = append(open, e), append(texts, nil)
		case xml.EndElement:
			open[last].Text = strings.TrimSpace(string(texts[last]))
			open, texts = open[:last], texts[:last]
		case xml.CharData:
			texts[last] = append(texts[last], t...)
		}
	}
	if len(document.Children) != 1 {
		return nil, errors.New("invalid ClickHouse Keeper configuration: want a single root element, <clickhouse>")
	}
	return document.Children[0], nil
}

// parseYAML converts a YAML configuration to the equivalent XML elements: a list becomes repeated elements, a key that
// starts with @ becomes an attribute, and the root element is optional.
func parseYAML(file, text string) (*Element, error) {
	var document yaml.Node
	d := yaml.NewDecoder(strings.NewReader(text))
	if err := d.Decode(&document); err != nil && err != io.EOF {
		return nil, err
	}
	var second yaml.Node
	if err := d.Decode(&second); err != io.EOF && (err != nil || second.Content[0].Tag != "!!null") {
		return nil, errors.New("invalid ClickHouse Keeper configuration: want a single YAML document, without a --- separator")
	}
	root, y := &Element{Name: rootName, File: file, Line: 1}, yamlFile{name: file}
	for _, n := range document.Content {
		y.fillElement(root, n, 0)
	}
	if y.count > maxElements {
		return nil, errTooLarge
	}
	if len(root.Children) == 1 && isRoot(root.Children[0]) {
		return root.Children[0], nil
	}
	return root, nil
}

// yamlFile turns the nodes of a file into elements.
type yamlFile struct {
	name  string
	count int // nodes so far; above maxElements if the file is too large or too deep
}

// fillElement converts a YAML node into the content of an element.
func (y *yamlFile) fillElement(e *Element, n *yaml.Node, depth int) {
	y.count++
	if depth > maxDepth || y.count > maxElements {
		y.count = maxElements + 1
		return
	}
	switch n.Kind {
	case yaml.AliasNode:
		y.fillElement(e, n.Alias, depth+1)
	case yaml.ScalarNode:
		e.Text = strings.TrimSpace(n.Value)
	case yaml.SequenceNode:
		for _, item := range n.Content {
			y.fillElement(e, item, depth+1)
		}
	case yaml.MappingNode:
		for i := 0; i+1 < len(n.Content) && y.count <= maxElements; i += 2 {
			y.add(e, n.Content[i], n.Content[i+1], depth+1)
		}
	}
}

// add converts one key of a YAML mapping into an attribute or children.
func (y *yamlFile) add(e *Element, key, value *yaml.Node, depth int) {
	if value.Kind == yaml.AliasNode {
		value = value.Alias
	}
	if attribute, is := strings.CutPrefix(key.Value, "@"); is {
		y.count++
		e.set(attribute, value.Value)
		return
	}
	if key.Value == "#text" {
		y.fillElement(e, value, depth)
		return
	}
	if value.Kind != yaml.SequenceNode {
		y.addChild(e, key.Value, key.Line, value, depth)
		return
	}
	for _, item := range value.Content {
		y.addChild(e, key.Value, item.Line, item, depth)
	}
}

func (y *yamlFile) addChild(e *Element, name string, line int, content *yaml.Node, depth int) {
	c := &Element{Name: name, File: y.name, Line: line}
	e.Children = append(e.Children, c)
	y.fillElement(c, content, depth)
}

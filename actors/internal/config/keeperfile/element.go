// Package keeperfile parses a ClickHouse Keeper configuration as Keeper does: XML or YAML, merged with the files in its
// .d directories, with values from the environment and from an included file. Package keeper interprets the elements.
package keeperfile

import (
	"strings"
)

// Element is an element of XML, or a key of YAML.
type Element struct {
	Name     string
	Text     string // the element's text, with surrounding white space trimmed
	File     string
	Line     int
	Children []*Element
	// UnresolvedReason says why the element's value cannot be determined; "" if it is known.
	UnresolvedReason string

	attributes map[string]string
}

// Size limits for a configuration. Without them, YAML aliases and includes could expand a small file to any size.
const (
	maxElements = 50_000
	maxDepth    = 40
)

// Find returns the first element at a path below e, with dots between the names. It returns nil if there is none, or if
// e is nil.
func (e *Element) Find(path string) *Element {
	for name := range strings.SplitSeq(path, ".") {
		all := e.ChildrenNamed(name)
		if len(all) == 0 {
			return nil
		}
		e = all[0]
	}
	return e
}

// ChildrenNamed returns the child elements that have the given name. e may be nil.
func (e *Element) ChildrenNamed(name string) (all []*Element) {
	if e == nil {
		return nil
	}
	for _, c := range e.Children {
		if c.Name == name {
			all = append(all, c)
		}
	}
	return all
}

func (e *Element) hasAttribute(attribute string) bool {
	_, ok := e.attributes[attribute]
	return ok
}

func (e *Element) set(attribute, value string) {
	if e.attributes == nil {
		e.attributes = map[string]string{}
	}
	e.attributes[attribute] = value
}

package keeperfile

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

const rootName = "clickhouse"

// defaultIncludeFrom is the file from which Keeper resolves incl attributes if include_from is not set.
const defaultIncludeFrom = "/etc/metrika.xml"

// hasIncl reports whether e, or an element below it, has the attribute incl.
func (e *Element) hasIncl() bool {
	return e.hasAttribute("incl") || slices.ContainsFunc(e.Children, (*Element).hasIncl)
}

func isRoot(e *Element) bool { return e.Name == rootName || e.Name == "yandex" }

// IsKeeperFormat reports whether a file is in one of Keeper's formats, by its extension or its first characters.
func IsKeeperFormat(path, text string) bool {
	return isYAML(path) || strings.EqualFold(filepath.Ext(path), ".xml") || strings.HasPrefix(strings.TrimSpace(text), "<")
}

// Read parses the Keeper configuration at path, merges its override files, resolves substitutions, and returns the root
// element. It uses the given function to read files.
func Read(path string, read func(path string) (string, error)) (*Element, error) {
	load := func(path string) (*Element, error) {
		text, err := read(path)
		if err != nil {
			return nil, err
		}
		return parse(path, text)
	}
	root, err := load(path)
	if err != nil {
		return nil, err
	}
	files, err := overrideFiles(path)
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		more, err := load(file)
		if err != nil {
			return nil, err
		}
		switch {
		case more.Name == root.Name || isRoot(more) && isRoot(root):
			root.merge(more)
		case isRoot(root): // the root elements differ, which ClickHouse Keeper refuses too
			return nil, fmt.Errorf("read %s: the root element is <%s>, want <%s>", file, more.Name, root.Name)
		}
	}
	var s substitution
	from := root.Find("include_from")
	if from == nil && root.hasIncl() {
		from = &Element{Text: defaultIncludeFrom}
	}
	if from != nil {
		s.apply(from, 0)
		s.source, err = load(from.Text)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	s.apply(root, 0)
	if s.count > maxElements {
		return nil, fmt.Errorf("read %s: %w", path, errTooLarge)
	}
	return root, nil
}

// overrideFiles lists the files that are merged into the one at path, in order: those in keeper_config.d and conf.d.
func overrideFiles(path string) (files []string, err error) {
	for _, dir := range []string{strings.TrimSuffix(path, filepath.Ext(path)) + ".d", filepath.Join(filepath.Dir(path), "conf.d")} {
		entries, err := os.ReadDir(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
			return nil, fmt.Errorf("read configuration: %w", err)
		}
		for _, e := range entries {
			ending := strings.ToLower(filepath.Ext(e.Name()))
			if !e.IsDir() && e.Name()[0] != '.' && (isYAML(e.Name()) || ending == ".xml" || ending == ".conf") {
				files = append(files, filepath.Join(dir, e.Name()))
			}
		}
	}
	slices.Sort(files)
	return slices.Compact(files), nil
}

// substitutionAttributes are the attributes that take an element's value from elsewhere.
var substitutionAttributes = []string{"incl", "from_env", "from_zk"}

// mergeKey returns the key by which elements of different files are matched for merging.
func (e *Element) mergeKey() string {
	parts := []string{e.Name}
	for _, name := range slices.Sorted(maps.Keys(e.attributes)) {
		if name != "replace" && name != "remove" && !slices.Contains(substitutionAttributes, name) {
			parts = append(parts, name, e.attributes[name])
		}
	}
	return strings.Join(parts, "\x00")
}

// merge merges the corresponding element of an override file into e. Children with the same mergeKey are paired in
// order.
func (e *Element) merge(with *Element) {
	if with.Text != "" || len(with.Children) == 0 {
		e.Text, e.File, e.Line = with.Text, with.File, with.Line
		maps.DeleteFunc(e.attributes, func(name, _ string) bool { return slices.Contains(substitutionAttributes, name) })
	}
	for name, value := range with.attributes {
		e.set(name, value)
	}
	places := map[string][]int{}
	for i, c := range e.Children {
		places[c.mergeKey()] = append(places[c.mergeKey()], i)
	}
	for _, c := range with.Children {
		at := places[c.mergeKey()]
		if len(at) == 0 {
			if !c.hasAttribute("remove") {
				e.Children = append(e.Children, c)
			}
			continue
		}
		places[c.mergeKey()] = at[1:]
		switch {
		case c.hasAttribute("remove"):
			e.Children[at[0]] = nil
		case c.hasAttribute("replace"):
			e.Children[at[0]] = c
		default:
			e.Children[at[0]].merge(c)
		}
	}
	e.Children = slices.DeleteFunc(e.Children, func(c *Element) bool { return c == nil })
}

// substitution resolves the attributes, such as incl and from_env, that take an element's content from elsewhere.
type substitution struct {
	source *Element // the root of the file that include_from names; nil without one
	count  int      // elements so far; above maxElements if there are too many, or they are nested too deeply
}

// apply resolves the substitution attributes of e and of all its descendants.
func (s *substitution) apply(e *Element, depth int) {
	s.count++
	if depth > maxDepth || s.count > maxElements {
		s.count = maxElements + 1
		return
	}
	if name, ok := e.attributes["from_env"]; ok {
		e.fromEnvironment(name)
	}
	if name, ok := e.attributes["incl"]; ok {
		s.include(e, name)
	}
	if e.hasAttribute("from_zk") {
		e.UnresolvedReason = "Troupe does not support from_zk: write the value into the file"
	}
	if e.hasAttribute("encrypted_by") {
		e.UnresolvedReason = "Troupe does not support encrypted_by: use from_env instead"
	}
	var children []*Element
	for _, c := range e.Children {
		own := *c // copied, because an element may be included in several places
		s.apply(&own, depth+1)
		switch {
		case own.UnresolvedReason != "" && own.hasAttribute("optional") && own.hasAttribute("incl"):
		case own.Name == "include" && own.UnresolvedReason == "":
			children = append(children, own.Children...)
		default:
			children = append(children, &own)
		}
	}
	e.Children = children
}

func (s *substitution) include(e *Element, name string) {
	found := s.source.ChildrenNamed(name)
	switch {
	case len(found) == 0:
		e.UnresolvedReason = fmt.Sprintf("incl=%q is not in a file that include_from names", name)
	case e.hasAttribute("replace"):
		e.Text, e.Children = found[0].Text, found[0].Children
	default:
		e.Text, e.Children = e.Text+found[0].Text, slices.Concat(e.Children, found[0].Children)
	}
}

// fromEnvironment replaces e's content with the value of an environment variable, which may be XML. If the variable is
// not set, e keeps its own content.
func (e *Element) fromEnvironment(name string) {
	value, set := os.LookupEnv(name)
	if !set {
		if e.Text == "" && len(e.Children) == 0 {
			e.UnresolvedReason = fmt.Sprintf("the environment variable %q is not set", name)
		}
		return
	}
	content, err := parseXML("$"+name, "<v>"+value+"</v>")
	if err != nil {
		e.UnresolvedReason = fmt.Sprintf("the environment variable %q is not valid in XML; write & as &amp; and < as &lt;", name)
		return
	}
	e.Text, e.Children = content.Text, content.Children
}

package subtree

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

var aliasName = regexp.MustCompile(`\*([-\w]+)`)

// decoderWithAnchors returns a decoder for a chunk that knows the anchors of earlier chunks, and the difference between
// the file's line numbers and the decoder's. A decoder keeps anchors from one document to the next, so it first reads a
// document of placeholders, which are then overwritten.
func (r *reader) decoderWithAnchors(chunk string) (d *yaml.Decoder, lineShift int, err error) {
	used := make(map[string]bool)
	if len(r.anchors) > 0 {
		for _, match := range aliasName.FindAllStringSubmatch(chunk, -1) {
			if r.anchors[match[1]] != nil {
				used[match[1]] = true
			}
		}
	}
	if len(used) == 0 {
		return yaml.NewDecoder(strings.NewReader(chunk)), r.offset, nil
	}
	prelude := "[&" + strings.Join(slices.Collect(maps.Keys(used)), " 0, &") + " 0]\n---\n"
	d = yaml.NewDecoder(strings.NewReader(prelude + chunk))
	var placeholders yaml.Node
	if err := d.Decode(&placeholders); err != nil {
		return nil, 0, &LineError{r.offset + 1, "invalid YAML"}
	}
	for _, placeholder := range placeholders.Content[0].Content {
		original := r.anchors[placeholder.Anchor]
		*placeholder = *original
		delete(r.dataAnchors, original)
	}
	return d, r.offset - strings.Count(prelude, "\n"), nil
}

// index gives the nodes of a document the file's line numbers, and records their anchors.
func (r *reader) index(n *yaml.Node, lineShift int) {
	n.Line += lineShift
	if n.Anchor != "" {
		r.anchors[n.Anchor] = n
	}
	for _, child := range n.Content {
		r.index(child, lineShift)
	}
}

// checkLiteral refuses unquoted data of which YAML would silently drop a part: a # starts a comment, and an & an anchor.
// The lines are those of the current chunk.
func (r *reader) checkLiteral(fields *yaml.Node, lines []string) error {
	const remedy = "put the value in single quotes"
	if fields.Kind != yaml.MappingNode {
		return nil
	}
	for pair := range slices.Chunk(fields.Content, 2) {
		key, value := pair[0], pair[1]
		delete(r.dataAnchors, value.Alias)
		if key.Value != "data" || value.Kind != yaml.ScalarNode || value.Style != 0 {
			continue
		}
		if value.Anchor != "" {
			r.dataAnchors[value] = true
		}
		line := value.Line
		if value.Value == "" {
			line = key.Line
		}
		text := lines[min(line-r.offset, len(lines))-1]
		if fields.Style&yaml.FlowStyle == 0 && (strings.Contains(text, " #") || strings.Contains(text, "\t#") || value.LineComment != "") {
			return r.errorf(key, "YAML takes the # and the text after it for a comment, and would drop them from the data: %s. "+
				"If it is a comment, move it to a line of its own", remedy)
		}
		if text := strings.TrimSpace(text); strings.HasPrefix(text, "data: !") {
			return r.errorf(key, "YAML takes the ! for a tag, and would drop it from the data: %s", remedy)
		}
	}
	return nil
}

// checkDataAnchors refuses unquoted data that begin with an anchor that no alias uses.
func (r *reader) checkDataAnchors() error {
	if len(r.dataAnchors) == 0 {
		return nil
	}
	first := slices.MinFunc(slices.Collect(maps.Keys(r.dataAnchors)), func(a, b *yaml.Node) int { return a.Line - b.Line })
	return r.errorf(first, "YAML takes &%s for an anchor, and would drop it from the data: put the value in single quotes", first.Anchor)
}

package httpapi

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"

	"troupe/actors/admin/monitor"
)

// orderedObject is a JSON object whose fields keep their order.
type orderedObject []objectField

type objectField struct {
	name  string
	value any // nil, bool, string, an integer, float64, object, or a slice of any of these
}

// put adds a field.
func (o *orderedObject) put(name string, value any) { *o = append(*o, objectField{name, value}) }

// encode encodes an object as JSON in the style of ZooKeeper's admin server: indented, with a space before each colon.
func encode(o orderedObject) []byte {
	var b bytes.Buffer
	writeObject(&b, o, 1)
	return b.Bytes()
}

func writeObject(b *bytes.Buffer, o orderedObject, depth int) {
	if len(o) == 0 {
		b.WriteString("{ }")
		return
	}
	b.WriteByte('{')
	for i, f := range o {
		if i > 0 {
			b.WriteByte(',')
		}
		b.WriteByte('\n')
		b.WriteString(strings.Repeat("  ", depth))
		writeValue(b, f.name, depth)
		b.WriteString(" : ")
		writeValue(b, f.value, depth+1)
	}
	b.WriteByte('\n')
	b.WriteString(strings.Repeat("  ", depth-1))
	b.WriteByte('}')
}

func writeValue(b *bytes.Buffer, v any, depth int) {
	switch v := v.(type) {
	case orderedObject:
		writeObject(b, v, depth)
	case []orderedObject:
		writeList(b, v, depth)
	case []any:
		writeList(b, v, depth)
	case []string:
		writeList(b, v, depth)
	case []int64:
		writeList(b, v, depth)
	case []int:
		writeList(b, v, depth)
	case float64:
		b.WriteString(monitor.FormatDecimal(v))
	case int:
		b.WriteString(strconv.Itoa(v))
	case int64:
		b.WriteString(strconv.FormatInt(v, 10))
	default:
		text, err := json.Marshal(v) // Marshal escapes <, > and &, in case a browser takes the text for a page
		mustBeJSON(err)
		b.Write(text)
	}
}

func writeList[T any](b *bytes.Buffer, list []T, depth int) {
	b.WriteString("[ ")
	for i, v := range list {
		if i > 0 {
			b.WriteString(", ")
		}
		writeValue(b, v, depth)
	}
	if len(list) > 0 {
		b.WriteByte(' ')
	}
	b.WriteByte(']')
}

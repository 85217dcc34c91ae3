package application

import (
	"iter"
	"regexp"

	"troupe/wire"
)

// Results yields the request, or each operation of a multi, with its result. A multi that is rolled back yields nothing.
func (x Exchange) Results() iter.Seq2[wire.Request, wire.Result] {
	parts := []wire.Request{x.Request}
	results := []wire.Result{{Err: x.Header.Err, Body: x.Reply}}
	switch reply := x.Reply.(type) {
	case *wire.MultiReply:
		results = reply.Results
	case *wire.MultiReadReply:
		results = reply.Results
	}
	switch request := x.Request.(type) {
	case *wire.Multi:
		parts = nil
		if isApplied(x.Reply) {
			parts = request.Ops
		}
	case *wire.MultiRead:
		parts = request.Ops
	}
	return func(yield func(wire.Request, wire.Result) bool) {
		for i := range min(len(parts), len(results)) {
			if !yield(parts[i], results[i]) {
				return
			}
		}
	}
}

var generatedPart = regexp.MustCompile(`(?i)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{6,}|[0-9]+`)

// Pattern replaces the numbers and UUIDs in a path: /locks/9f86d081__lock__0000000007 becomes /locks/*__lock__*.
func Pattern(znode string) string { return generatedPart.ReplaceAllLiteralString(znode, "*") }

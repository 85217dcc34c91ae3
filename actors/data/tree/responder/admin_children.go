package responder

import (
	"strings"

	"troupe/wire"
	"troupe/wire/schema"
)

// ChildSummary describes a child of an inspected znode. It has only Code unless that is OK.
type ChildSummary struct {
	Code wire.ErrorCode
	Kind wire.NodeKind
	Stat wire.Stat
}

// summarizeChildren returns a summary for each name in m.Summarize.
func (ins *inspector) summarizeChildren(m *Inspect) []ChildSummary {
	all := make([]ChildSummary, len(m.Summarize))
	for i, name := range m.Summarize {
		var z schema.Znode
		path := strings.TrimSuffix(m.Path, "/") + "/" + name
		children, code := ins.view.lookupStored(path, wire.PermRead, m.Auth, &z)
		all[i].Code = code
		if code == wire.OK {
			all[i].Kind, all[i].Stat = z.Kind, ins.view.stat(path, &z, children)
		}
	}
	return all
}

package history

import (
	"context"
	"fmt"
	"strings"

	"troupe/wire"
)

// Some sessions read several list znodes atomically, and append to them in one multi if no other session has changed
// them since. A list is stored as EDN in a znode's data, so the znode's version is the list's length. The workload
// switches to new lists every registerPeriod.

const (
	ConcurrentListZnodes = 3    // number of list znodes in use at a time
	EmptyEDNList         = "[]" // an empty EDN list; elements are separated by commas, so that list data never contain a space
)

func listPath(period, k int) string { return fmt.Sprintf("%s/list%d-%d", Root, period, k) }

// transact reads two list znodes atomically and, three times out of four, appends to both in one multi.
func (w *worker) transact(ctx context.Context) error {
	period, first := w.currentPeriod(), w.rnd.IntN(ConcurrentListZnodes)
	o, err := w.call(ctx, Op{Kind: ReadLists, Path: listPath(period, first) + " " + listPath(period, (first+1)%ConcurrentListZnodes)})
	if o.Outcome != Succeeded || w.rnd.IntN(4) == 0 {
		return err
	}
	_, err = w.call(ctx, Op{Kind: ListAppend, Path: o.Path, Result: o.Result, Value: w.newText()})
	return err
}

// listReadRequest returns a multiRead of several list znodes.
func (o *Op) listReadRequest() wire.Request {
	m := &wire.MultiRead{}
	for path := range strings.FieldsSeq(o.Path) {
		m.Ops = append(m.Ops, &wire.GetData{Path: path})
	}
	return m
}

// listAppendRequest returns a multi that appends to lists, on condition that they are unchanged since the session read them.
func (o *Op) listAppendRequest() wire.Request {
	m, was := &wire.Multi{}, strings.Fields(o.Result)
	for i, path := range strings.Fields(o.Path) {
		m.Ops = append(m.Ops, &wire.SetData{Path: path, Data: []byte(AppendToEDNList(was[i], o.Value)), Version: elements(was[i])})
	}
	return m
}

// AppendToEDNList returns an EDN list with one element appended.
func AppendToEDNList(list, element string) string {
	list = strings.TrimSuffix(list, "]")
	if list != "[" {
		list += ","
	}
	return fmt.Sprintf("%s%q]", list, element)
}

func elements(list string) int32 {
	if list == EmptyEDNList {
		return 0
	}
	return int32(strings.Count(list, ",")) + 1
}

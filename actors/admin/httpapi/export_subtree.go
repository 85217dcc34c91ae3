package httpapi

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/actors/internal/admin/httpapi/overload"
	"troupe/wire"
)

// An export through the admin server is built in memory, so it is limited. 'troupe export' has no limit.
const (
	maxExportBytes = 16 << 20
	maxExportTime  = 10 * time.Second
)

// exportBatchZnodes is how many znodes the tree reads between two of its clients' requests.
const exportBatchZnodes = 256

// exportSubtree answers the admin command "export_subtree".
func (s *commandService) exportSubtree(q *commandRequest, o *orderedObject) { s.export(q, o) }

// export responds with the subtree in the URL parameter "path", in the format that 'troupe import' reads. Like
// 'troupe export', it fails rather than leave out what the caller may not read.
func (s *backend) export(q *commandRequest, o *orderedObject) {
	root := q.URL.Query().Get("path")
	if !wire.ValidKeeperPath(root) || isSystemPath(root) {
		q.fail(o, http.StatusBadRequest, "the path is invalid, or is reserved for the server")
		return
	}
	znodes, err := s.readSubtree(q, root)
	if err != nil {
		q.fail(o, errorStatus(err), err.Error())
		if refused, is := errors.AsType[*statusError](err); is && refused.hiddenPath != "" {
			o.put("hidden_path", refused.hiddenPath)
		}
		return
	}
	slices.SortFunc(znodes, func(a, b exportedZnode) int { return strings.Compare(a.sortKey, b.sortKey) })
	var out bytes.Buffer
	out.WriteString("# Troupe subtree export\n")
	for _, z := range znodes {
		out.WriteString(z.text)
	}
	out.WriteString("# End of export\n")
	q.out.Header().Set("Content-Type", "application/yaml")
	overload.WriteResponse(q.out, http.StatusOK, out.Bytes())
	q.responseWritten = true
}

type exportedZnode struct {
	sortKey string // puts a znode's descendants before its next sibling
	text    string
}

// readSubtree returns the znodes in any order. It reads them in batches, because on a busy server each question waits in
// the tree's mailbox.
func (s *backend) readSubtree(q *commandRequest, root string) (znodes []exportedZnode, err error) {
	var text bytes.Buffer
	size := len(root) // of the export so far; a path counts as soon as it is queued
	for queue, began := []string{root}, time.Now(); len(queue) > 0; {
		paths := queue[:min(len(queue), exportBatchZnodes)]
		reply, err := s.inspectZnode(q, responder.Inspect{Batch: paths})
		if err != nil {
			return nil, err
		}
		queue = queue[len(reply.Batch):]
		for i, found := range reply.Batch {
			path := paths[i]
			switch {
			case found.Code == wire.NoNode && path != root: // deleted meanwhile
				continue
			case found.Code != wire.OK:
				return nil, readRefusal(found.Code, path)
			case found.Permissions&wire.PermAdmin == 0 && !slices.Equal(found.ACL, znode.MaskACL(found.ACL)):
				return nil, &statusError{status: http.StatusForbidden, why: "Not authorized to read the password hashes in the ACL of " + path, hiddenPath: path}
			}
			text.Reset()
			writeExportedZnode(&text, path, found)
			znodes = append(znodes, exportedZnode{sortKey: strings.ReplaceAll(path, "/", "\x00"), text: text.String()})
			size += text.Len() - len(path)
			for _, name := range found.Children {
				if child := strings.TrimSuffix(path, "/") + "/" + name; !isSystemPath(child) && size <= maxExportBytes {
					queue = append(queue, child)
					size += len(child)
				}
			}
			if size > maxExportBytes || time.Since(began) > maxExportTime {
				return nil, refusal(http.StatusRequestEntityTooLarge, "the subtree is too large for an export over HTTP: use 'troupe export'")
			}
		}
	}
	return znodes, nil
}

func isSystemPath(path string) bool {
	return pathIsUnder(path, "/zookeeper") || znode.IsKeeperVirtualPath(path)
}

// writeExportedZnode quotes every text, since Go's string escapes are valid in YAML.
func writeExportedZnode(out *bytes.Buffer, path string, z *responder.InspectResult) {
	const maxImplicitKey = 1000 // YAML limits a key without "? " to 1,024 characters
	quote := func(text string) string { return strings.ReplaceAll(strconv.Quote(text), "\ufffd", `\ufffd`) }
	if key := quote(path); len(key) > maxImplicitKey {
		fmt.Fprintf(out, "? %s\n:\n", key)
	} else {
		fmt.Fprintf(out, "%s:\n", key)
	}
	if z.Kind != wire.Persistent {
		fmt.Fprintf(out, "  kind: %s\n", kindNames[z.Kind])
	}
	if z.Kind == wire.TTL {
		fmt.Fprintf(out, "  ttl: %v\n", z.TTL)
	}
	out.WriteString("  acl:\n")
	for _, a := range z.ACL {
		fmt.Fprintf(out, "    - %s\n", quote(a.ID.Scheme+":"+a.ID.ID+":"+a.Perms.Letters()))
	}
	if z.NextSequence > 0 {
		fmt.Fprintf(out, "  sequence: %d\n", z.NextSequence)
	}
	switch {
	case z.Data == nil:
	case utf8.Valid(z.Data):
		fmt.Fprintf(out, "  data: %s\n", quote(string(z.Data)))
	default:
		fmt.Fprintf(out, "  base64: %q\n", base64.StdEncoding.EncodeToString(z.Data))
	}
}

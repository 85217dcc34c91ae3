package httpapi

import (
	"net/http"

	"troupe/wire"
)

// maxChildren limits the children listed in a response. Others can still be requested by path.
const maxChildren = 1000

// znode answers the admin command "znode" with one znode's data, stat, ACL and children. The caller needs read
// permission on that znode, in addition to the command's access right.
func (s *commandService) znode(q *query, o *object) { s.show(q, o) }

// show adds the znode in the URL parameter "path" to the response. It returns the caller's permissions on that znode,
// or 0 after putting an error into the response.
func (s *backend) show(q *query, o *object) (may wire.Perm) {
	path := q.URL.Query().Get("path")
	if !wire.ValidKeeperPath(path) {
		q.fail(o, http.StatusBadRequest, "invalid znode path: it must begin with a slash, and must not end with one")
		return 0
	}
	found, err := s.o.InspectZnode(path, q.caller.IDs, treeTimeout)
	switch {
	case err != nil:
		q.fail(o, http.StatusServiceUnavailable, err.Error())
		return 0
	case found.Code == wire.NoNode:
		q.fail(o, http.StatusNotFound, "there is no znode "+path)
		return 0
	case found.Code != wire.OK:
		q.fail(o, http.StatusForbidden, "Not authorized to read "+path)
		return 0
	}
	sortChildren(found.Children)
	o.put("path", path)
	o.put("data", found.Data) // binary data are encoded as base64
	o.put("stat", stat(&found.Stat))
	o.put("acl", showACL(found.ACL, found.Permissions))
	o.put("children", found.Children[:min(len(found.Children), maxChildren)])
	s.putHolder(q, o, path, found.Children)
	return found.Permissions
}

func stat(s *wire.Stat) (o object) {
	o.put("czxid", s.Czxid.String())
	o.put("mzxid", s.Mzxid.String())
	o.put("pzxid", s.Pzxid.String())
	o.put("ctime", s.Ctime)
	o.put("mtime", s.Mtime)
	o.put("version", int64(s.Version))
	o.put("cversion", int64(s.Cversion))
	o.put("aversion", int64(s.Aversion))
	o.put("ephemeral_owner", int64(s.EphemeralOwner))
	o.put("data_length", int64(s.DataLength))
	o.put("num_children", int64(s.NumChildren))
	return o
}

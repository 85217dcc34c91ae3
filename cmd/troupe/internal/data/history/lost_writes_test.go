package history

import (
	"reflect"
	"slices"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

func TestExtractLostWrites_ReturnsOnlyChangedZnodesAndTheirAncestors(t *testing.T) {
	common := []wire.Request{
		createOf("/a", "", wire.ModePersistent),
		createOf("/a/acl", "", wire.ModePersistent),
		createOf("/a/data", "", wire.ModePersistent),
		createOf("/a/same", "", wire.ModePersistent),
		createOf("/a/parent", "", wire.ModePersistent),
	}
	lost := []wire.Request{
		&wire.SetACL{Path: "/a/acl", ACL: wire.OpenACL, Version: -1},
		&wire.SetData{Path: "/a/data", Data: []byte("lost"), Version: -1},
		createOf("/a/parent/new", "", wire.ModePersistent),
	}
	var records []*schema.Record
	for i, request := range slices.Concat(common, lost) {
		records = append(records, &schema.Record{Zxid: wire.Zxid(i + 1), ClusterVersion: schema.MaxClusterVersion, Op: request.Op(), Request: request})
	}
	var q UndoQuery
	q.Path = "/a"
	q.DivergedAt = wire.Zxid(len(common))
	q.Target.Zxid = wire.Zxid(len(common) + len(lost))
	q.RestorePath = q.Path
	result, err := logOf(znode.New(), records).extractSubtree(q)
	require.NoError(t, err)

	isAncestor := make(map[string]bool)
	for _, n := range result.Nodes {
		isAncestor[n.Path] = n.IsAboveSubtree
	}
	if want := map[string]bool{"/a": true, "/a/acl": false, "/a/data": false, "/a/parent": true, "/a/parent/new": false}; !reflect.DeepEqual(isAncestor, want) {
		t.Errorf("the znodes, and whether they are only ancestors: got %v, want %v", isAncestor, want)
	}
	if got, want := result.History.Fork.After, map[string][]string{"/a/parent": {"new"}}; !reflect.DeepEqual(got, want) {
		t.Errorf("the children after the lost writes: got %v, want %v", got, want)
	}
}

// Package quota reads and writes the znodes in which ZooKeeper keeps a subtree's quota. All paths are absolute.
package quota

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"troupe/wire"
	"troupe/wire/client"
)

// Root has the limits of /a in Root/a/zookeeper_limits, and its usage in Root/a/zookeeper_stats.
const (
	Root       = "/zookeeper/quota"
	limitsName = "zookeeper_limits"
	statsName  = "zookeeper_stats"
)

// The keys of Values. A usage has only the first two.
const (
	Count     = "count"
	Bytes     = "bytes"
	HardCount = "countHardLimit"
	HardBytes = "byteHardLimit"
)

// Values are a quota's limits or its usage. -1 means no limit.
type Values map[string]int64

// Get returns -1 for a missing key.
func (v Values) Get(key string) int64 {
	if n, ok := v[key]; ok {
		return n
	}
	return -1
}

// String returns the form that is stored in a znode: "count=1,bytes=2=;byteHardLimit=3". The "=" before the
// first semicolon is part of it.
func (v Values) String() string {
	s := fmt.Sprintf("count=%d,bytes=%d", v.Get(Count), v.Get(Bytes))
	rest := slices.DeleteFunc(slices.Sorted(maps.Keys(v)), func(k string) bool { return k == Count || k == Bytes })
	if len(rest) > 0 {
		s += "="
	}
	for _, key := range rest {
		s += fmt.Sprintf(";%s=%d", key, v[key])
	}
	return s
}

// MalformedError is the data of a quota znode that cannot be parsed.
type MalformedError []byte

func (e MalformedError) Error() string { return fmt.Sprintf("quota %q cannot be read", []byte(e)) }

// OverlapError says that a subtree cannot have a quota, because a descendant or an ancestor has one.
type OverlapError struct{ Path, Other string }

func (e *OverlapError) Error() string {
	relative := "parent"
	if len(e.Other) > len(e.Path) {
		relative = "child"
	}
	return fmt.Sprintf("%s has a %s %s which has a quota", e.Path, relative, e.Other)
}

// parse is as lenient as the server's parser.
func parse(b []byte) (Values, error) {
	v := Values{}
	for _, pair := range strings.FieldsFunc(string(b), func(r rune) bool { return r == ',' || r == ';' }) {
		key, value, _ := strings.Cut(pair, "=")
		value, _, _ = strings.Cut(value, "=")
		if value == "" {
			value = "-1"
		}
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil {
			return nil, MalformedError(b)
		}
		v[key] = n
	}
	return v, nil
}

// LimitsZnode returns the znode with a subtree's limits.
func LimitsZnode(path string) string { return Root + path + "/" + limitsName }

func usageZnode(path string) string { return Root + path + "/" + statsName }

func read(ctx context.Context, api client.API, znode string) (Values, error) {
	b, _, err := api.Get(ctx, znode, false)
	if err != nil {
		return nil, err
	}
	return parse(b)
}

// Limits returns a subtree's limits, or wire.NoNode.
func Limits(ctx context.Context, api client.API, path string) (Values, error) {
	return read(ctx, api, LimitsZnode(path))
}

// Usage returns what the server has counted in a subtree, or wire.NoNode.
func Usage(ctx context.Context, api client.API, path string) (Values, error) {
	return read(ctx, api, usageZnode(path))
}

// Set changes some limits of a subtree, and returns all of them with the subtree's usage.
func Set(ctx context.Context, api client.API, path string, changes Values) (limits, used Values, err error) {
	if err := checkDescendants(ctx, api, path); err != nil {
		return nil, nil, err
	}
	if err := checkAncestors(ctx, api, path); err != nil {
		return nil, nil, err
	}
	if limits, err = Change(ctx, api, path, changes); errors.Is(err, wire.NoNode) {
		limits = Values{Count: -1, Bytes: -1, HardCount: -1, HardBytes: -1}
		maps.Copy(limits, changes)
		err = create(ctx, api, path, limits)
	}
	if err != nil {
		return nil, nil, err
	}
	if used, err = Usage(ctx, api, path); !errors.Is(err, wire.NoNode) {
		return limits, used, err
	}
	// An earlier call was interrupted. The server enforces no quota without this znode.
	if err := createUsage(ctx, api, path); err != nil {
		return nil, nil, err
	}
	used, err = Usage(ctx, api, path)
	return limits, used, err
}

func create(ctx context.Context, api client.API, path string, limits Values) error {
	znode := ""
	for name := range strings.SplitSeq((Root + path)[1:], "/") {
		znode += "/" + name
		if err := createMissing(ctx, api, znode, nil); err != nil {
			return err
		}
	}
	if err := createMissing(ctx, api, LimitsZnode(path), []byte(limits.String())); err != nil {
		return err
	}
	return createUsage(ctx, api, path)
}

// createUsage makes the server count the subtree.
func createUsage(ctx context.Context, api client.API, path string) error {
	return createMissing(ctx, api, usageZnode(path), []byte(Values{Count: 0, Bytes: 0}.String()))
}

// Change is like Set for an existing quota. It returns wire.NoNode for a missing one.
func Change(ctx context.Context, api client.API, path string, changes Values) (Values, error) {
	limits, err := Limits(ctx, api, path)
	if err != nil {
		return nil, err
	}
	maps.Copy(limits, changes)
	_, err = api.Set(ctx, LimitsZnode(path), []byte(limits.String()), client.AnyVersion)
	return limits, err
}

func checkDescendants(ctx context.Context, api client.API, path string) error {
	paths := []string{path}
	for i := 0; i < len(paths); i++ {
		names, _, err := api.Children(ctx, Root+paths[i], false)
		if errors.Is(err, wire.NoNode) {
			continue
		}
		if err != nil {
			return err
		}
		if i > 0 && slices.Contains(names, limitsName) {
			return &OverlapError{Path: path, Other: paths[i]}
		}
		for _, name := range names {
			paths = append(paths, paths[i]+"/"+name)
		}
	}
	return nil
}

func checkAncestors(ctx context.Context, api client.API, path string) error {
	for ancestor, _ := wire.SplitPath(path); len(ancestor) > 1; ancestor, _ = wire.SplitPath(ancestor) {
		_, err := api.Exists(ctx, LimitsZnode(ancestor), false)
		if err == nil {
			return &OverlapError{Path: path, Other: ancestor}
		}
		if !errors.Is(err, wire.NoNode) {
			return err
		}
	}
	return nil
}

func createMissing(ctx context.Context, api client.API, znode string, data []byte) error {
	parent, _ := wire.SplitPath(znode)
	if err := api.Sync(ctx, znode); err != nil { // the parent's ACL may have been changed through another server
		return err
	}
	err := api.CreateInheriting(ctx, parent, client.Inheritance{}, func(acl []wire.ACL) error {
		_, err := api.Create(ctx, znode, data, acl, wire.ModePersistent)
		return err
	})
	if errors.Is(err, wire.NodeExists) {
		return nil
	}
	return err
}

// Delete deletes a subtree's quota, if it has one.
func Delete(ctx context.Context, api client.API, path string) error {
	for _, znode := range []string{LimitsZnode(path), usageZnode(path)} {
		if err := api.Delete(ctx, znode, client.AnyVersion); err != nil && !errors.Is(err, wire.NoNode) {
			return err
		}
	}
	for znode := Root + path; len(znode) > len(Root); znode, _ = wire.SplitPath(znode) {
		switch err := api.Delete(ctx, znode, client.AnyVersion); {
		case errors.Is(err, wire.NotEmpty):
			return nil
		case err != nil && !errors.Is(err, wire.NoNode):
			return err
		}
	}
	return nil
}

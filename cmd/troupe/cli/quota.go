package cli

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"troupe/wire"
	"troupe/wire/client"
)

var quotaCommands = map[string]command{
	"setquota": {usage: "-n|-b|-N|-B val path", path: explicitPath, min: 1, max: -1, run: setQuota,
		flags: flagSet{letters: "n:b:N:B:", exclusive: true,
			required: "[-n num soft quota, -b bytes soft quota, -N num hard quota, -B bytes hard quota]"}},
	"listquota": {usage: "path", path: optionalPath, min: 1, max: -1, run: listQuota},
	"delquota":  {usage: "[-n|-b|-N|-B] path", path: explicitPath, flags: flagSet{letters: "nbNB", exclusive: true}, min: 1, max: -1, run: delQuota},
}

// The quota limits of /a are stored in the znode quotaRoot/a/zookeeper_limits, and its current usage in
// quotaRoot/a/zookeeper_stats.
const (
	quotaRoot  = "/zookeeper/quota"
	limitsName = "zookeeper_limits"
	statsName  = "zookeeper_stats"
)

// quotaKeys maps the flags of setquota and delquota to the keys in a quota znode.
var quotaKeys = map[byte]string{'n': "count", 'b': "bytes", 'N': "countHardLimit", 'B': "byteHardLimit"}

// quota holds a quota's limits or its usage, by the keys in quotaKeys. -1 means no limit.
type quota map[string]int64

func (q quota) get(key string) int64 {
	if v, ok := q[key]; ok {
		return v
	}
	return -1
}

// parseQuota parses the data of a quota znode; see quota.String. It is as lenient as the server's parser.
func parseQuota(b []byte) (quota, error) {
	q := quota{}
	for _, pair := range strings.FieldsFunc(string(b), func(r rune) bool { return r == ',' || r == ';' }) {
		key, value, _ := strings.Cut(pair, "=")
		value, _, _ = strings.Cut(value, "=")
		if value == "" {
			value = "-1"
		}
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil {
			return nil, failedAtServer("quota %q cannot be read", b)
		}
		q[key] = n
	}
	return q, nil
}

// String returns the form that is stored in a znode: "count=1,bytes=2=;byteHardLimit=3". The "=" before the
// first semicolon is part of it.
func (q quota) String() string {
	s := fmt.Sprintf("count=%d,bytes=%d", q.get("count"), q.get("bytes"))
	rest := slices.DeleteFunc(slices.Sorted(maps.Keys(q)), func(k string) bool { return k == "count" || k == "bytes" })
	if len(rest) > 0 {
		s += "="
	}
	for _, key := range rest {
		s += fmt.Sprintf(";%s=%d", key, q[key])
	}
	return s
}

func readQuota(c *invocation, path string) (quota, error) {
	b, _, err := c.Absolute().Get(c.ctx, path, false)
	if err != nil {
		return nil, err
	}
	return parseQuota(b)
}

// quotaPath returns the path below which the quota of path is stored.
func (c *invocation) quotaPath(path string) string { return quotaRoot + c.shell.chroot + path }

// pathOfQuota returns the path whose quota is stored below p.
func (c *invocation) pathOfQuota(p string) string {
	return strings.TrimPrefix(p, quotaRoot+c.shell.chroot)
}

func listQuota(c *invocation) error {
	path := c.args[0]
	c.setField("path", path)
	at := c.quotaPath(path)
	c.warn(fmt.Sprintf("absolute path is %s/%s", at, limitsName))
	if err := checkPath(at + "/" + limitsName); err != nil {
		return err
	}
	limits, err := readQuota(c, at+"/"+limitsName)
	var used quota
	if err == nil {
		used, err = readQuota(c, at+"/"+statsName)
	}
	if errors.Is(err, wire.NoNode) {
		return severityError{&commandError{fmt.Sprintf("quota for %s does not exist.", path), "NoNode"}, severityNone}
	}
	if err != nil {
		return zkCliError(err, path)
	}
	c.line("Output quota for %s %v", path, limits)
	c.line("Output stat for %s %v", path, used)
	c.setField("quota", limits)
	c.setField("stat", used)
	return nil
}

// limitFlag returns the limit that setquota is to set: its key and its value.
func (c *invocation) limitFlag() (key string, value int64, err error) {
	flag := c.flagOrder[0]
	value, err = strconv.ParseInt(c.flags[flag], 10, 64)
	switch counts := flag == 'n' || flag == 'N'; {
	case err != nil, counts && value != int64(int32(value)):
		return "", 0, usageErrorf("NumberFormatException happens when parsing the option value")
	case counts && value <= 0:
		return "", 0, usageErrorf("the num quota must be greater than zero")
	case value < 0:
		return "", 0, usageErrorf("the bytes quota must be greater than or equal to zero")
	}
	return quotaKeys[flag], value, nil
}

func setQuota(c *invocation) error {
	path := c.args[0]
	c.setField("path", path)
	if strings.HasPrefix(path, quotaRoot) {
		return usageErrorf("cannot set a quota under the path: %s", quotaRoot)
	}
	key, value, err := c.limitFlag()
	if err != nil {
		return err
	}
	if err := checkPath(path); err != nil {
		return err
	}
	if _, err := c.Exists(c.ctx, path, false); errors.Is(err, wire.NoNode) {
		return &commandError{path + " does not exist.", "NoNode"}
	} else if err != nil {
		return zkCliError(err, path)
	}
	at := c.quotaPath(path)
	if err := checkPath(at + "/" + limitsName); err != nil {
		return err
	}
	if err := c.noQuotaBelow(path, at); err != nil {
		return err
	}
	if err := c.noQuotaAbove(path, at); err != nil {
		return err
	}
	limits, err := c.storeLimit(at, key, value)
	if err != nil {
		return zkCliError(err, path)
	}
	c.setField("quota", limits)
	used, err := c.ensureUsage(at)
	if err != nil {
		return zkCliError(err, path)
	}
	c.warnIfExceeded("count", limits, "count", "countHardLimit", used)
	c.warnIfExceeded("bytes", limits, "bytes", "byteHardLimit", used)
	if c.hasFlag('N') || c.hasFlag('B') {
		c.warnIfQuotaIsNotEnforced()
	}
	return nil
}

// warnIfExceeded prints a warning if the current usage already exceeds the soft or the hard limit.
func (c *invocation) warnIfExceeded(what string, limits quota, soft, hard string, used quota) {
	have := used.get(what)
	for _, limit := range []int64{limits.get(soft), limits.get(hard)} {
		if limit > -1 && limit < have {
			c.line("[Warning]: the %s quota you create is less than the existing %s:%d", what, what, have)
			return
		}
	}
}

// noQuotaBelow returns an error if a znode below path has a quota.
func (c *invocation) noQuotaBelow(path, at string) error {
	paths := []string{at}
	for i := 0; i < len(paths); i++ {
		names, _, err := c.Absolute().Children(c.ctx, paths[i], false)
		if errors.Is(err, wire.NoNode) {
			continue
		}
		if err != nil {
			return zkCliError(err, paths[i])
		}
		if i > 0 && slices.Contains(names, limitsName) {
			return failedAtServer("%s has a child %s which has a quota", path, c.pathOfQuota(paths[i]))
		}
		for _, name := range names {
			paths = append(paths, childPath(paths[i], name))
		}
	}
	return nil
}

// noQuotaAbove returns an error if a znode above path has a quota.
func (c *invocation) noQuotaAbove(path, at string) error {
	for p, _ := wire.SplitPath(at); len(p) > len(quotaRoot); p, _ = wire.SplitPath(p) {
		_, err := c.Absolute().Exists(c.ctx, p+"/"+limitsName, false)
		if err == nil {
			return failedAtServer("%s has a parent %s which has a quota", path, c.pathOfQuota(p))
		}
		if !errors.Is(err, wire.NoNode) {
			return zkCliError(err, p)
		}
	}
	return nil
}

// storeLimit sets one limit of a quota, and returns all its limits. The first argument is the quota's path below
// /zookeeper/quota. Missing quota znodes are created.
func (c *invocation) storeLimit(at, key string, value int64) (quota, error) {
	limits, err := readQuota(c, at+"/"+limitsName)
	if err == nil {
		limits[key] = value
		_, err = c.Absolute().Set(c.ctx, at+"/"+limitsName, []byte(limits.String()), client.AnyVersion)
		return limits, err
	}
	if !errors.Is(err, wire.NoNode) {
		return nil, err
	}
	for i := len("/zookeeper"); i <= len(at); i++ {
		if i < len(at) && at[i] != '/' {
			continue
		}
		if err := c.createMissing(at[:i], nil); err != nil {
			return nil, err
		}
	}
	limits = quota{"count": -1, "bytes": -1, "countHardLimit": -1, "byteHardLimit": -1}
	limits[key] = value
	if err := c.createMissing(at+"/"+limitsName, []byte(limits.String())); err != nil {
		return nil, err
	}
	return limits, c.createUsage(at)
}

func (c *invocation) createUsage(at string) error {
	return c.createMissing(at+"/"+statsName, []byte(quota{"count": 0, "bytes": 0}.String()))
}

// ensureUsage returns the usage of the quota that is stored below the path at. It creates the znode with the usage if that is
// missing, as after an interrupted setquota: the server enforces no quota without it.
func (c *invocation) ensureUsage(at string) (quota, error) {
	path := at + "/" + statsName
	if used, err := readQuota(c, path); !errors.Is(err, wire.NoNode) {
		return used, err
	}
	if err := c.createUsage(at); err != nil {
		return nil, err
	}
	return readQuota(c, path) // the server has counted the subtree
}

func (c *invocation) createMissing(path string, data []byte) error {
	err := createInheriting(c, c.Absolute(), path, data, nil)
	if errors.Is(err, wire.NodeExists) {
		return nil
	}
	return err
}

func delQuota(c *invocation) error {
	path := c.args[0]
	c.setField("path", path)
	at := c.quotaPath(path)
	if err := checkPath(at); err != nil {
		return err
	}
	limits, err := readQuota(c, at+"/"+limitsName)
	if errors.Is(err, wire.NoNode) {
		c.line("Quota does not exist for %s", path)
		return nil
	}
	if err != nil {
		return zkCliError(err, path)
	}
	if len(c.flagOrder) > 0 {
		limits[quotaKeys[c.flagOrder[0]]] = -1
		_, err = c.Absolute().Set(c.ctx, at+"/"+limitsName, []byte(limits.String()), client.AnyVersion)
		return zkCliError(err, path)
	}
	for _, name := range []string{limitsName, statsName} {
		if err := c.Absolute().Delete(c.ctx, at+"/"+name, client.AnyVersion); err != nil && !errors.Is(err, wire.NoNode) {
			return zkCliError(err, path)
		}
	}
	return c.trimQuotas(at)
}

// trimQuotas deletes p, and each ancestor that has no other children.
func (c *invocation) trimQuotas(p string) error {
	for ; len(p) > len(quotaRoot); p, _ = wire.SplitPath(p) {
		err := c.Absolute().Delete(c.ctx, p, client.AnyVersion)
		if errors.Is(err, wire.NotEmpty) {
			return nil
		}
		if err != nil {
			return zkCliError(err, p)
		}
	}
	return nil
}

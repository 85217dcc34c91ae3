package cli

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"troupe/cmd/troupe/internal/cmdutil/quota"
	"troupe/wire"
)

var quotaCommands = map[string]command{
	"setquota": {usage: "-n|-b|-N|-B val path", path: explicitPath, min: 1, max: -1, run: setQuota,
		flags: flagSet{letters: "n:b:N:B:", exclusive: true,
			required: "[-n num soft quota, -b bytes soft quota, -N num hard quota, -B bytes hard quota]"}},
	"listquota": {usage: "path", path: optionalPath, min: 1, max: -1, run: listQuota},
	"delquota":  {usage: "[-n|-b|-N|-B] path", path: explicitPath, flags: flagSet{letters: "nbNB", exclusive: true}, min: 1, max: -1, run: delQuota},
}

// quotaKeys maps the flags of setquota and delquota to the keys in a quota znode.
var quotaKeys = map[byte]string{'n': quota.Count, 'b': quota.Bytes, 'N': quota.HardCount, 'B': quota.HardBytes}

// quotaError returns zkCli's message for an error of package quota.
func (c *invocation) quotaError(err error, path string) error {
	if overlap, ok := errors.AsType[*quota.OverlapError](err); ok {
		return failedAtServer("%v", &quota.OverlapError{Path: path, Other: strings.TrimPrefix(overlap.Other, c.shell.chroot)})
	}
	if malformed, ok := errors.AsType[quota.MalformedError](err); ok {
		return failedAtServer("%v", malformed)
	}
	return zkCliError(err, path)
}

func listQuota(c *invocation) error {
	path := c.args[0]
	c.setField("path", path)
	absolute := c.shell.chroot + path
	c.warn("absolute path is " + quota.LimitsZnode(absolute))
	if err := checkPath(quota.LimitsZnode(absolute)); err != nil {
		return err
	}
	limits, err := quota.Limits(c.ctx, c.Absolute(), absolute)
	var used quota.Values
	if err == nil {
		used, err = quota.Usage(c.ctx, c.Absolute(), absolute)
	}
	if errors.Is(err, wire.NoNode) {
		return severityError{&commandError{fmt.Sprintf("quota for %s does not exist.", path), "NoNode"}, severityNone}
	}
	if err != nil {
		return c.quotaError(err, path)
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
	if strings.HasPrefix(path, quota.Root) {
		return usageErrorf("cannot set a quota under the path: %s", quota.Root)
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
	absolute := c.shell.chroot + path
	if err := checkPath(quota.LimitsZnode(absolute)); err != nil {
		return err
	}
	limits, used, err := quota.Set(c.ctx, c.Absolute(), absolute, quota.Values{key: value})
	if err != nil {
		return c.quotaError(err, path)
	}
	c.setField("quota", limits)
	c.warnIfExceeded(quota.Count, quota.HardCount, limits, used)
	c.warnIfExceeded(quota.Bytes, quota.HardBytes, limits, used)
	if c.hasFlag('N') || c.hasFlag('B') {
		c.warnIfQuotaIsNotEnforced()
	}
	return nil
}

// warnIfExceeded prints a warning if the current usage already exceeds the soft or the hard limit.
func (c *invocation) warnIfExceeded(what, hard string, limits, used quota.Values) {
	have := used.Get(what)
	for _, limit := range []int64{limits.Get(what), limits.Get(hard)} {
		if limit > -1 && limit < have {
			c.line("[Warning]: the %s quota you create is less than the existing %s:%d", what, what, have)
			return
		}
	}
}

func delQuota(c *invocation) (err error) {
	path := c.args[0]
	c.setField("path", path)
	absolute := c.shell.chroot + path
	if err := checkPath(quota.Root + absolute); err != nil {
		return err
	}
	if len(c.flagOrder) > 0 {
		_, err = quota.Change(c.ctx, c.Absolute(), absolute, quota.Values{quotaKeys[c.flagOrder[0]]: -1})
	} else if _, err = quota.Limits(c.ctx, c.Absolute(), absolute); err == nil {
		err = quota.Delete(c.ctx, c.Absolute(), absolute)
	}
	if errors.Is(err, wire.NoNode) {
		c.line("Quota does not exist for %s", path)
		return nil
	}
	return c.quotaError(err, path)
}

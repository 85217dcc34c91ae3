package cli

import (
	"errors"
	"path"

	"troupe/actors/data/tree/znode"
	"troupe/actors/security/grants"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/quota"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
)

// explainMissingGrant adds to a command's NoAuth that a grant is missing, if that is so, and what the user was granted.
func (c *invocation) explainMissingGrant(name string, err error) {
	refusal, ok := errors.AsType[*commandError](err)
	if !ok || c.Session == nil {
		return
	}
	sumsUpFailures := (name == "deleteall" || name == "setAcl") && refusal.code == output.Failed
	if refusal.code != output.NoAuth && !sumsUpFailures {
		return
	}
	own, _ := remote.ReadGrants(c.ctx, c.API, "") // without an answer, the refusal stands unexplained
	why := own.Missing(c.requirement(name))
	if why == "" {
		return
	}
	if name == "create" || name == "put" { // their advice about the parent's ACL would not help
		refusal.text = zkCliError(wire.NoAuth, c.args[0]).Error()
	}
	refusal.text += "; " + why
}

// requirement returns the rights that a command needs on a path, which includes the chroot. A grant covers a whole subtree,
// so a recursive command needs them only on its root.
func (c *invocation) requirement(name string) (znodePath string, needed grants.Rights) {
	if name == "reconfig" {
		return znode.ConfigPath, grants.Write
	}
	if commands[name].path == noPath || len(c.args) == 0 {
		return "", 0
	}
	znodePath = c.shell.chroot + c.args[0]
	switch name {
	case "create":
		q := &wire.Create{Path: znodePath}
		if c.hasFlag('s') {
			q.Mode = wire.ModePersistentSequential
		} else if c.hasFlag('e') {
			q.Mode = wire.ModeEphemeral
		}
		return grants.Requirement(q)
	case "stat", "getAcl":
		return znodePath, grants.Stat
	case "set", "put", "delete", "deleteall", "setAcl":
		return znodePath, grants.Write
	case "listquota":
		return path.Join(quota.Root, znodePath), grants.Read
	case "setquota", "delquota":
		return path.Join(quota.Root, znodePath), grants.Write
	}
	return znodePath, grants.Read
}

// warnIfQuotaIsNotEnforced warns after a write, whose record has told this server the leader's setting. Other servers do not say
// what they enforce.
func (c *invocation) warnIfQuotaIsNotEnforced() {
	answer, isAnswered, _ := remote.AskServer(c.ctx, c.API, znode.EnforceQuotaPath) // the quota is set, whatever becomes of this
	if isAnswered && string(answer) == "false" {
		c.warn("warning: the servers do not enforce this limit, and only log when it is exceeded: set enforceQuota=true on all of them")
	}
}

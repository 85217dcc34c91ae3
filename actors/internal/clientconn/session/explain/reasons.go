package explain

import "troupe/wire"

// reasons explains the errors for which neither the tree nor the request tells more.
var reasons = map[wire.ErrorCode]string{
	wire.ConnectionLoss:          "the connection ended before the reply",
	wire.NoChildrenForEphemerals: "the parent is ephemeral",
	wire.NotReadOnly:             "this server has no leader, and serves only reads",
	wire.EphemeralOnLocal:        "the session is local, and localSessionsUpgradingEnabled is off",
	wire.SessionClosedSasl:       "this server requires authentication first",
	wire.QuotaExceeded:           "the write would exceed the hard quota on this path or above it",
	wire.SessionExpired:          "the session had ended when the write was applied",
	wire.SessionMoved:            "the session has moved to another connection",
	wire.NoWatcher:               "this connection has no watch of that type on the path",
	wire.ReconfigDisabled:        "reconfigEnabled is off",
	wire.ReconfigInProgress:      "another change of the membership is in progress, or the new server's address is still being checked",
	wire.NewConfigNoQuorum:       "too few voters of the new membership are connected and in sync",
}

// authFailures explains an auth request that has failed, by its scheme.
var authFailures = map[string]string{
	"digest":   "the credentials are null, or DigestAuthenticationProvider.enabled is off",
	"sasl":     "SASL needs its own exchange, and not an auth request",
	"x509":     "the connection has no client certificate",
	"ensemble": "the server has neither ensembleAuthName nor the EnsembleAuthenticationProvider",
}

// reasonOf explains an error for which the tree has recorded no cause. q is nil if it is malformed, or was not retained.
func reasonOf(q wire.Request, code wire.ErrorCode) string {
	const reconfigRefused = "the leader has refused the new membership: its log says why, with the code reconfig_refused"
	isMalformed := code == wire.MarshallingError
	switch q := q.(type) {
	case *wire.Create:
		if code == wire.NoNode {
			return "the parent does not exist"
		}
	case *wire.CheckStat:
		if code == wire.BadVersion {
			return "the version fits, but another field of the Stat differs"
		}
	case *wire.Auth:
		if code == wire.AuthFailed {
			return authFailures[q.Scheme]
		}
	case *wire.Reconfig:
		if code == wire.Unimplemented {
			return "this server is standalone, or reconfigEnabled is off"
		}
		if code == wire.BadArguments || isMalformed {
			return reconfigRefused
		}
	case *wire.Exists:
		if code == wire.BadArguments {
			return "the path has a NUL character, or the results of its multiRead are too large"
		}
	case *wire.GetData, *wire.GetChildren, *wire.ListChildren:
		if code == wire.BadArguments || isMalformed {
			return "the reply would be too large: read less in one request"
		}
	case *wire.MultiRead:
		if code == wire.BadArguments {
			return "the request exceeds multiRead.maxOps or multiRead.maxResponseBytes, or its reply would have 2 GiB"
		}
		if isMalformed {
			return "the request has an operation that a multiRead does not allow"
		}
	case *wire.Multi:
		if isMalformed {
			return "the request has a read, a null path, or an invalid create mode"
		}
	case *wire.AddWatch, *wire.Watches:
		if isMalformed {
			return "the type of watch is unknown"
		}
	}
	if isMalformed {
		return "the request is malformed, or has a null where it needs a text"
	}
	return reasons[code]
}

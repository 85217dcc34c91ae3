package znode

// A getData of one of these paths asks what the server enforces. No znode has them, so other servers answer NoNode.
const (
	// OwnGrantsPath has the client's grants, in the format of the grants file. It is missing if the client needs none.
	OwnGrantsPath = systemPath + "/.troupe-grants"
	// EnforceQuotaPath has the leader's enforceQuota: true or false.
	EnforceQuotaPath = systemPath + "/.troupe-enforce-quota"
)

package discovery

import "troupe/wire/peermsg"

// FindOldReleaseLeader returns the probe answered by the leader of own's ensemble, if that leader runs an older release that
// does not search for members whose address has changed. Such a release is recognized by the empty ServerLine in its
// response.
func FindOldReleaseLeader(own peermsg.NodeInfo, probes []ProbeResult) (ProbeResult, bool) {
	for _, p := range probes {
		if i := p.Info; i != nil && i.IsMember && i.ServerLine == "" && i.Leader == p.Address && i.ClusterID != "" && i.ClusterID == own.ClusterID {
			return p, true
		}
	}
	return ProbeResult{}, false
}

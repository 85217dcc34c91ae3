package discovery

import "troupe/wire/peermsg"

// LegacyLeader returns the probe that the leader of own's ensemble has answered, if that leader does not look for members that have
// moved. Members of such a release leave their own address out of their responses.
func LegacyLeader(own peermsg.NodeInfo, probes []Probe) (Probe, bool) {
	for _, p := range probes {
		if i := p.Info; i != nil && i.IsMember && i.ServerLine == "" && i.Leader == p.Address && i.ClusterID != "" && i.ClusterID == own.ClusterID {
			return p, true
		}
	}
	return Probe{}, false
}

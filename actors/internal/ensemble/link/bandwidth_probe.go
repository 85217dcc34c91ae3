package link

import (
	"crypto/rand"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// A leader whose links are slow finds out whether the other voters' links are faster (zab.ProbeLinks):
//
//	leader                  voter                       other voters
//	  PurposeProbeRequest ->
//	                          PurposeProbe, the bytes ->
//	                                                  <-  one byte
//	                      <-  the servers that have answered in time

// ProbeLinks has one peer send bytes to others, and returns those that have received them within zab.ProbeTime.
func (n *Network) ProbeLinks(q zab.ProbeLinks) ([]wire.ServerID, error) {
	p := n.peers.get(q.From)
	if p == nil {
		return nil, errLinkDown
	}
	c, err := p.openSideConn(n.done, peermsg.SideConnection{Purpose: peermsg.PurposeProbeRequest, Peers: q.To, Bytes: q.Bytes})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(zab.ProbeTime + n.o.helloTimeout)); err != nil {
		return nil, err
	}
	answer, err := peermsg.ReadNodeInfo(c)
	if err != nil || answer.SideConnection == nil {
		return nil, errors.Join(errors.New("the peer has not reported the result"), err)
	}
	return answer.SideConnection.Peers, nil
}

// serveProbeRequest probes the links to all given peers at once, as a leader would load them.
func (p *peerConn) serveProbeRequest(c net.Conn, request peermsg.SideConnection) error {
	peers := request.Peers[:min(len(request.Peers), maxServers)]
	errs := make([]error, len(peers))
	var probes sync.WaitGroup
	for i, id := range peers {
		probes.Go(func() { errs[i] = p.network.probe(id, min(max(request.Bytes, 0), zab.MaxProbeBytes)) })
	}
	probes.Wait()
	result := peermsg.SideConnection{Purpose: request.Purpose}
	for i, id := range peers {
		if errs[i] == nil {
			result.Peers = append(result.Peers, id)
		}
	}
	p.notifyLink(&bandwidthProbed{passed: len(result.Peers) > 0})
	_, err := c.Write(peermsg.NodeInfo{SideConnection: &result}.Pack())
	return errors.Join(append(errs, err)...)
}

// probe returns an error unless a peer receives size bytes within zab.ProbeTime.
func (n *Network) probe(to wire.ServerID, size int) error {
	p := n.peers.get(to)
	if p == nil {
		return errLinkDown
	}
	c, err := p.openSideConn(n.done, peermsg.SideConnection{Purpose: peermsg.PurposeProbe, Bytes: size})
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(zab.ProbeTime)); err != nil {
		return err
	}
	// Random bytes, because a tunnel may compress.
	if _, err := io.CopyN(c, rand.Reader, int64(size)); err != nil {
		return err
	}
	_, err = io.ReadFull(c, make([]byte, 1))
	return err
}

// serveProbe discards the bytes of a probe, and confirms them. If they come too slowly, its close resets the connection,
// so that the rest does not load the link.
func (p *peerConn) serveProbe(c net.Conn, request peermsg.SideConnection) error {
	p.notifyLink(&bandwidthProbed{passed: false}) // the sender gives up first, so an election may precede the deadline
	if err := c.SetDeadline(time.Now().Add(zab.ProbeTime)); err != nil {
		return err
	}
	if _, err := io.CopyN(io.Discard, c, int64(request.Bytes)); err != nil {
		return err
	}
	p.notifyLink(&bandwidthProbed{passed: true})
	_, err := c.Write([]byte{0})
	return err
}

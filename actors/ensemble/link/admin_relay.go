package link

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// A member relays an admin request to another member over discovery connections:
//
//	relaying member                     executing member
//	  AdminOffer{ticket}          ->
//	                              <-    AdminClaim{ticket}, on a new connection to the relaying member's listed address
//	  AdminRequest                ->
//	                              <-    AdminResponse and body, on the first connection
//
// The request asserts who the caller is, so it must come from a member. Being able to connect does not prove that: the
// CA of the quorum may sign client certificates too, and without a quorum secret any process on a member's machine has
// that member's IP address. Only the member answers at its quorum address.

const (
	// maxRelayedResponseBytes limits the body of a relayed response.
	maxRelayedResponseBytes = 16 << 20
	// maxRelayTime limits a relayed request. The longest legitimate one is a CPU profile of two minutes.
	maxRelayTime = 3 * time.Minute
)

// ErrRelayUnsupported means that a member answers, but cannot execute relayed admin requests.
var ErrRelayUnsupported = errors.New("it runs an earlier release, or is still starting")

// AdminHandler executes the admin requests that other members relay.
type AdminHandler interface {
	// IsMember reports whether a server is in the active membership. Non-members may have links, but cannot relay.
	IsMember(wire.ServerID) bool
	ServeRelayed(context.Context, peermsg.AdminRequest) peermsg.AdminResponse
}

type adminRelay struct {
	handler atomic.Pointer[AdminHandler]
	offered sync.Map // peermsg.AdminTicket -> *peermsg.AdminRequest, until it is claimed
}

// SetAdminHandler makes this server execute the admin requests that other members relay.
func (n *Network) SetAdminHandler(h AdminHandler) { n.relay.handler.Store(&h) }

// RelayAdmin has another member execute an admin request. It tries the member's next address only if the member has
// not claimed the request, so a request is executed at most once.
func (n *Network) RelayAdmin(ctx context.Context, from, to wire.ServerID, request peermsg.AdminRequest) (peermsg.AdminResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, maxRelayTime)
	defer cancel()
	ticket := peermsg.AdminTicket{Token: rand.Text(), From: from, To: to}
	n.relay.offered.Store(ticket, &request)
	defer n.relay.offered.Delete(ticket)
	var errs []error
	for address := range strings.SplitSeq(n.address(to), "|") {
		response, err := n.offerAdminRequest(ctx, address, ticket)
		if _, unclaimed := n.relay.offered.Load(ticket); err == nil || !unclaimed {
			return response, err
		}
		errs = append(errs, err)
	}
	return peermsg.AdminResponse{}, errors.Join(errs...)
}

func (n *Network) offerAdminRequest(ctx context.Context, address string, ticket peermsg.AdminTicket) (peermsg.AdminResponse, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	claimTimer := time.AfterFunc(n.o.helloTimeout, func() { // a hung member must not hold the caller for maxRelayTime
		if _, unclaimed := n.relay.offered.Load(ticket); unclaimed {
			cancel(fmt.Errorf("no answer from %s within %v", address, n.o.helloTimeout))
		}
	})
	defer claimTimer.Stop()
	c, err := n.dialDiscovery(ctx, address)
	var response peermsg.AdminResponse
	if err == nil {
		defer c.Close()
		defer context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) })() // cancellation aborts the exchange
		// HealthCheck keeps earlier releases, which ignore AdminOffer, from taking the message for a request to join.
		if _, err = c.Write(peermsg.NodeInfo{HealthCheck: true, AdminOffer: &ticket}.Pack()); err == nil {
			response, err = readAdminResponse(c)
		}
	}
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return response, err
}

func readAdminResponse(c io.Reader) (peermsg.AdminResponse, error) {
	r := bufio.NewReaderSize(c, peermsg.MaxNodeInfoBytes)
	line, err := r.ReadSlice('\n')
	if err != nil {
		return peermsg.AdminResponse{}, fmt.Errorf("it closed the connection without a response: %w", err)
	}
	info, err := peermsg.ReadNodeInfo(bytes.NewReader(line))
	switch {
	case err != nil:
		return peermsg.AdminResponse{}, err
	case info.AdminResponse == nil:
		return peermsg.AdminResponse{}, ErrRelayUnsupported
	}
	response := *info.AdminResponse
	if response.Length < 0 || response.Length > maxRelayedResponseBytes || response.Status < http.StatusOK || response.Status > 599 {
		return peermsg.AdminResponse{}, fmt.Errorf("its response has the invalid status %d or length %d", response.Status, response.Length)
	}
	response.Body = make([]byte, response.Length)
	_, err = io.ReadFull(r, response.Body)
	return response, err
}

// takeOffered returns the request of a ticket, at most once, or nil.
func (r *adminRelay) takeOffered(ticket peermsg.AdminTicket) *peermsg.AdminRequest {
	request, _ := r.offered.LoadAndDelete(ticket)
	offered, _ := request.(*peermsg.AdminRequest)
	return offered
}

// serveAdminOffer claims an offered request, executes it, and writes the response. handshake bounds the claim.
func (n *Network) serveAdminOffer(handshake context.Context, a *inboundConn, c net.Conn, ticket peermsg.AdminTicket) {
	handler := n.relay.handler.Load()
	if handler == nil {
		_, _ = c.Write(peermsg.NodeInfo{}.Pack()) // the caller reports ErrRelayUnsupported
		return
	}
	request, err := n.claimAdminRequest(handshake, *handler, ticket)
	if err != nil {
		writeAdminResponse(c, textResponse(http.StatusBadGateway, fmt.Sprintf("server %d refuses the relayed request: %v", ticket.To, err)))
		return
	}
	a.markAuthenticated()
	if err := c.SetDeadline(time.Time{}); err != nil { // gRPC's deadline for the handshake would end a CPU profile
		return // the connection is closed, which the relaying member reports
	}
	ctx, cancel := context.WithTimeout(n.done, maxRelayTime)
	defer cancel()
	defer context.AfterFunc(ctx, a.drop)()
	go func() { // the relaying member sends nothing more, and closes the connection when its caller is gone
		_, _ = io.Copy(io.Discard, io.LimitReader(c, peermsg.MaxNodeInfoBytes))
		cancel()
	}()
	response := (*handler).ServeRelayed(ctx, *request)
	if len(response.Body) > maxRelayedResponseBytes {
		response = textResponse(http.StatusBadGateway, fmt.Sprintf("the response of server %d is too large to relay: ask that server directly", ticket.To))
	}
	writeAdminResponse(c, response)
}

func (n *Network) claimAdminRequest(ctx context.Context, h AdminHandler, ticket peermsg.AdminTicket) (*peermsg.AdminRequest, error) {
	if ticket.To != n.o.Self {
		return nil, errors.New("another server has its address")
	}
	if !h.IsMember(ticket.From) {
		return nil, fmt.Errorf("server %d is not in its membership", ticket.From)
	}
	var errs []error
	for address := range strings.SplitSeq(n.address(ticket.From), "|") {
		answer, err := n.ExchangeNodeInfo(ctx, address, peermsg.NodeInfo{HealthCheck: true, AdminClaim: &ticket})
		if err == nil && answer.AdminRequest != nil {
			return answer.AdminRequest, nil
		}
		errs = append(errs, err)
	}
	return nil, errors.Join(fmt.Errorf("server %d does not confirm the request at its quorum address", ticket.From), errors.Join(errs...))
}

func textResponse(status int, text string) peermsg.AdminResponse {
	return peermsg.AdminResponse{Status: status, ContentType: "text/plain;charset=utf-8", Body: []byte(text)}
}

func writeAdminResponse(c net.Conn, response peermsg.AdminResponse) {
	response.Length = len(response.Body)
	message := net.Buffers{peermsg.NodeInfo{AdminResponse: &response}.Pack(), response.Body}
	_, _ = message.WriteTo(c) // the relaying member reports a lost response to its caller
}

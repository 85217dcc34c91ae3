package peerrpc

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"troupe/actors/ensemble/quorumport"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// A member relays an admin request to another member in two requests:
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
var ErrRelayUnsupported = errors.New("it is still starting")

// AdminHandler executes the admin requests that other members relay.
type AdminHandler interface {
	// IsMember reports whether a server is in the active membership. Non-members may have links, but cannot relay.
	IsMember(wire.ServerID) bool
	ServeRelayed(context.Context, peermsg.AdminRequest) peermsg.AdminResponse
}

// RelayAdmin has another member execute an admin request. It tries the member's next address only if the member has
// not claimed the request, so a request is executed at most once.
func (e *Endpoint) RelayAdmin(ctx context.Context, from, to wire.ServerID, request peermsg.AdminRequest) (peermsg.AdminResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, maxRelayTime)
	defer cancel()
	ticket := peermsg.AdminTicket{Token: rand.Text(), From: from, To: to}
	e.offered.Store(ticket, &request)
	defer e.offered.Delete(ticket)
	var errs []error
	address := e.links.Address(to)
	for first := range strings.Count(address, "|") + 1 {
		response, err := e.offerAdminRequest(ctx, quorumport.Target{Address: address, FirstAddress: first}, ticket)
		if _, unclaimed := e.offered.Load(ticket); err == nil || !unclaimed {
			return response, err
		}
		errs = append(errs, err)
	}
	return peermsg.AdminResponse{}, errors.Join(errs...)
}

func (e *Endpoint) offerAdminRequest(ctx context.Context, target quorumport.Target, ticket peermsg.AdminTicket) (peermsg.AdminResponse, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	claimTimer := time.AfterFunc(requestTimeout, func() { // a hung member must not hold the caller for maxRelayTime
		if _, unclaimed := e.offered.Load(ticket); unclaimed {
			cancel(fmt.Errorf("no answer from %s within %v", target.Address, requestTimeout))
		}
	})
	defer claimTimer.Stop()
	conn, info, err := e.openOnce(ctx, target, newRequest(peermsg.NodeInfo{AdminOffer: &ticket}))
	var response peermsg.AdminResponse
	if err == nil {
		context.AfterFunc(ctx, conn.discard)
		response, err = readAdminResponse(conn, info)
	}
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return response, err
}

func readAdminResponse(body io.Reader, info peermsg.NodeInfo) (peermsg.AdminResponse, error) {
	if info.AdminResponse == nil {
		return peermsg.AdminResponse{}, ErrRelayUnsupported
	}
	response := *info.AdminResponse
	if response.Length < 0 || response.Length > maxRelayedResponseBytes || response.Status < http.StatusOK || response.Status > 599 {
		return peermsg.AdminResponse{}, fmt.Errorf("its response has the invalid status %d or length %d", response.Status, response.Length)
	}
	response.Body = make([]byte, response.Length)
	_, err := io.ReadFull(body, response.Body)
	return response, err
}

// claimAdminRequest fetches an offered request.
func (e *Endpoint) claimAdminRequest(ctx context.Context, ticket peermsg.AdminTicket) (*peermsg.AdminRequest, error) {
	response, err := e.ask(ctx, e.links.Address(ticket.From), newRequest(peermsg.NodeInfo{AdminClaim: &ticket}))
	if response.AdminRequest == nil {
		return nil, errors.Join(fmt.Errorf("server %d does not confirm the request at its quorum address", ticket.From), err)
	}
	return response.AdminRequest, nil
}

func serveAdminClaim(c *call) { c.respond(peermsg.NodeInfo{AdminRequest: c.adminRequest}) }

// serveAdminOffer executes a request that has been claimed.
func serveAdminOffer(c *call) {
	c.conn.Trust()
	defer time.AfterFunc(maxRelayTime, c.conn.Drop).Stop()
	go func() { // the relaying member sends nothing more, and closes the connection when its caller is gone
		_, _ = io.Copy(io.Discard, io.LimitReader(c.conn.Stream, peermsg.MaxNodeInfoBytes))
		c.conn.Drop()
	}()
	response := c.handlers.Admin.ServeRelayed(c.conn.Context(), *c.adminRequest)
	if len(response.Body) > maxRelayedResponseBytes {
		response = badGateway(fmt.Sprintf("the response of server %d is too large to relay: ask that server directly", c.Info.AdminOffer.To))
	}
	c.writeAdminResponse(response)
}

func refuseAdminOffer(c *call, why error) {
	if errors.Is(why, ErrRelayUnsupported) {
		c.write(peermsg.NodeInfo{}.Pack())
		return
	}
	c.writeAdminResponse(badGateway(fmt.Sprintf("server %d refuses the relayed request: %v", c.Info.AdminOffer.To, why)))
}

func badGateway(text string) peermsg.AdminResponse {
	return peermsg.AdminResponse{Status: http.StatusBadGateway, ContentType: "text/plain;charset=utf-8", Body: []byte(text)}
}

func (c *call) writeAdminResponse(response peermsg.AdminResponse) {
	response.Length = len(response.Body)
	c.write(peermsg.NodeInfo{AdminResponse: &response}.Pack())
	c.write(response.Body)
}

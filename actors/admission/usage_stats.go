package admission

import (
	"cmp"
	"math"
	"net"
	"slices"
	"strings"
	"time"

	"troupe/actors/security/authn"
	"troupe/cluster/fair"
	"troupe/wire"
)

// Totals are the Controller's counters since the server started, and gauges as of the last tick.
type Totals struct {
	QueuedTime, ThrottledTime     time.Duration // total time that connections have waited for a lane, and for a rate limit
	RefusedRequests, EvictedConns int64         // requests refused and connections evicted under memory pressure

	Clients, MaxCost, MaxMemory int64 // number of clients, and the highest cost and memory of any one client
}

// ClientUsage is what a client uses of one server. Rates are per second, averaged over the last few seconds. The JSON
// names are part of the admin API.
type ClientUsage struct {
	Client          string  `json:"client"`
	Requests        float64 `json:"requests_per_second"`
	Writes          float64 `json:"writes_per_second"`
	Errors          float64 `json:"errors_per_second"` // requests that have failed
	Cost            float64 `json:"cost_per_second"`   // cost units per second, the unit of rate limits
	BytesIn         float64 `json:"received_bytes_per_second"`
	BytesOut        float64 `json:"sent_bytes_per_second"`
	MeanQueuedConns float64 `json:"wait_seconds_per_second"` // the average number of its connections that are queued or throttled

	Connections      int64 `json:"connections"`
	DetachedSessions int64 `json:"detached_sessions"`
	Watches          int64 `json:"watches"`
	Ephemerals       int64 `json:"ephemerals"`
	QueuedBytes      int64 `json:"queued_reply_bytes"`
	Memory           int64 `json:"memory_bytes"`

	Weight           int  `json:"weight"`
	RateLimit        int  `json:"limit"`
	RefusedForMemory bool `json:"refused"` // under memory pressure, this client is refused further resources
}

// Usage is one server's busiest clients and paths, as it reports them to the other members.
type Usage struct {
	Clients []ClientUsage `json:"clients"`
	Paths   []PathUsage   `json:"paths"`
}

// MergeClientUsage merges the rows that have the same client, as from several servers. The result is ordered by client.
func MergeClientUsage(rows []ClientUsage) []ClientUsage {
	slices.SortStableFunc(rows, func(a, b ClientUsage) int { return cmp.Compare(a.Client, b.Client) })
	sums := []ClientUsage{}
	for _, v := range rows {
		if len(sums) == 0 || sums[len(sums)-1].Client != v.Client {
			sums = append(sums, v)
			continue
		}
		u := &sums[len(sums)-1]
		u.Requests, u.Writes, u.Cost = u.Requests+v.Requests, u.Writes+v.Writes, u.Cost+v.Cost
		u.Errors += v.Errors
		u.BytesIn, u.BytesOut, u.MeanQueuedConns = u.BytesIn+v.BytesIn, u.BytesOut+v.BytesOut, u.MeanQueuedConns+v.MeanQueuedConns
		u.Connections, u.DetachedSessions = u.Connections+v.Connections, u.DetachedSessions+v.DetachedSessions
		u.Watches, u.Ephemerals = u.Watches+v.Watches, u.Ephemerals+v.Ephemerals
		u.QueuedBytes, u.Memory = u.QueuedBytes+v.QueuedBytes, u.Memory+v.Memory
		u.Weight, u.RateLimit, u.RefusedForMemory = max(u.Weight, v.Weight), max(u.RateLimit, v.RateLimit), u.RefusedForMemory || v.RefusedForMemory
	}
	for i := range sums {
		u := &sums[i]
		roundRates(&u.Requests, &u.Writes, &u.Errors, &u.Cost, &u.BytesIn, &u.BytesOut, &u.MeanQueuedConns)
	}
	return sums
}

// roundRates rounds rates to three decimal places.
func roundRates(rates ...*float64) {
	for _, r := range rates {
		*r = math.Round(*r*1000) / 1000
	}
}

// SessionUsage describes a session that is connected to this server. The JSON names are part of the admin API.
type SessionUsage struct {
	Session       string   `json:"session"` // in hexadecimal
	Remote        string   `json:"address"`
	Client        string   `json:"client"`
	Users         []string `json:"users"` // scheme:name of each identity except the address
	TimeoutMillis int64    `json:"timeout_ms"`
	Requests      float64  `json:"requests_per_second"`
	Watches       int64    `json:"watches"`
	Ephemerals    int64    `json:"ephemerals"`
	// OldPassword is the user, if the connection has authenticated with the old one of two passwords. The admin server sets it.
	OldPassword string `json:"old_password,omitempty"`
}

// Matches reports whether the session's IP address or one of its users matches a key of fair.Rules.
func (u *SessionUsage) Matches(key string) bool {
	host, _, _ := net.SplitHostPort(u.Remote)
	address := fair.Client{Scheme: "ip", Name: host}
	return key == u.Client || address.Matches(key) || slices.ContainsFunc(u.Users, func(user string) bool {
		scheme, name, _ := strings.Cut(user, ":")
		return fair.Client{Scheme: scheme, Name: name}.Matches(key)
	})
}

// Totals returns the Controller's server-wide counters and gauges.
func (c *Controller) Totals() Totals {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.totals
}

// Clients returns the usage of all clients, in no order.
func (c *Controller) Clients() []ClientUsage {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := make([]ClientUsage, 0, len(c.clients))
	for _, cl := range c.clients {
		r, h := &cl.rates, &cl.held
		all = append(all, ClientUsage{Client: cl.id.String(), Requests: r[counterRequests].perSecond, Writes: r[counterWrites].perSecond,
			Cost: r[counterCost].perSecond, BytesIn: r[counterBytesIn].perSecond, BytesOut: r[counterBytesOut].perSecond,
			MeanQueuedConns: r[waitSeconds].perSecond, Errors: r[counterFailures].perSecond,
			Connections: int64(cl.conns), DetachedSessions: h[Sessions].Count, Watches: h[Watches].Count, Ephemerals: h[Ephemerals].Count,
			QueuedBytes: h[Replies].Bytes, Memory: h.bytes(), Weight: cl.flows[LaneCPU].Weight(), RateLimit: int(cl.limit.Load()),
			RefusedForMemory: slices.Contains(cl.refusedResources[:], true)})
	}
	return all
}

// Sessions returns the sessions that are connected to this server, ordered by id.
func (c *Controller) Sessions() []SessionUsage {
	all := []SessionUsage{} // not nil: the admin API sends it as a JSON array
	var ids [][]wire.ID
	c.mu.Lock()
	for n := range c.conns {
		if n.session != 0 && !n.stopped {
			ids = append(ids, n.ids)
			all = append(all, SessionUsage{Session: n.session.String(), Remote: n.remote.String(), Client: n.client.Load().id.String(),
				Users: []string{}, TimeoutMillis: n.timeout.Milliseconds(),
				Requests: n.rate.perSecond, Watches: n.held[Watches].Count, Ephemerals: n.held[Ephemerals].Count})
		}
	}
	c.mu.Unlock()
	for i := range all {
		roundRates(&all[i].Requests)
		all[i].Users = append(all[i].Users, authn.UserNames(ids[i])...)
	}
	slices.SortFunc(all, func(a, b SessionUsage) int { return cmp.Compare(a.Session, b.Session) })
	return all
}

// topRows returns the rows that rank in the top n by any of the key functions, sorted by the first key in descending
// order. The other keys select only rows with a positive value.
func topRows[T any](rows []T, n int, keys ...func(*T) float64) []T {
	order, chosen := make([]int, len(rows)), make([]bool, len(rows))
	for i := range order {
		order[i] = i
	}
	for k, key := range slices.Backward(keys) {
		slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(key(&rows[b]), key(&rows[a])) })
		for _, i := range order[:min(n, len(order))] {
			chosen[i] = chosen[i] || k == 0 || key(&rows[i]) > 0
		}
	}
	result := []T{}
	for _, i := range order {
		if chosen[i] {
			result = append(result, rows[i])
		}
	}
	return result
}

// TopClients returns the clients that are in the top n by any metric, in descending order of cost.
func TopClients(all []ClientUsage, n int) []ClientUsage {
	return topRows(MergeClientUsage(all), n, func(u *ClientUsage) float64 { return u.Cost }, func(u *ClientUsage) float64 { return u.Requests },
		func(u *ClientUsage) float64 { return u.BytesIn + u.BytesOut }, func(u *ClientUsage) float64 { return u.MeanQueuedConns },
		func(u *ClientUsage) float64 { return float64(u.Watches) }, func(u *ClientUsage) float64 { return float64(u.Connections) },
		func(u *ClientUsage) float64 { return float64(u.Memory) }, func(u *ClientUsage) float64 { return u.Errors })
}

package wire

// Operations on sessions and connections.
const (
	OpCreateSession OpCode = -10 // logged, never sent by clients
	OpCloseSession  OpCode = -11
	OpSync          OpCode = 9
	OpPing          OpCode = 11
	OpAuth          OpCode = 100
	OpSasl          OpCode = 102
	OpWhoAmI        OpCode = 107
)

var sessionOps = []opSpec{
	{OpCreateSession, "createSession", "SESS", kindWrite, AccessRefused, costPlain, "", newRequestOf[CreateSession], nil},
	{OpCloseSession, "closeSession", "CLOS", kindWrite, AccessGranted, costPlain, "", newRequestOf[CloseSession], noBody},
	{OpSync, "sync", "SYNC", kindRead, AccessGranted, costPlain, "", newRequestOf[Sync], newReplyOf[PathReply]},
	{OpPing, "ping", "PING", kindRead, AccessGranted, costPlain, "", newRequestOf[Ping], noBody},
	{OpAuth, "auth", "", kindRead, AccessGranted, costPlain, "", newRequestOf[Auth], noBody},
	{OpSasl, "sasl", "", kindRead, AccessGranted, costPlain, "", newRequestOf[Sasl], nil},
	{OpWhoAmI, "whoAmI", "HOMI", kindRead, AccessGranted, costPlain, "", newRequestOf[WhoAmI], newReplyOf[WhoAmIReply]},
}

// CreateSession is the logged request that adds a session to the replicated session table.
type CreateSession struct {
	Timeout  int32 // negotiated session timeout, in milliseconds
	Password []byte
}

// Op implements Request.
func (*CreateSession) Op() OpCode { return OpCreateSession }

func (r *CreateSession) encode(e *Encoder)                     { e.Int32(r.Timeout); e.Buffer(r.Password) }
func (r *CreateSession) decode(d *Decoder)                     { r.Timeout, r.Password = d.Int32(), d.Buffer() }
func (r *CreateSession) withPaths(func(string) string) Request { return r }

// CloseSession removes the session and its ephemerals.
type CloseSession struct{}

// Op implements Request.
func (*CloseSession) Op() OpCode { return OpCloseSession }

func (*CloseSession) encode(*Encoder)                         {}
func (*CloseSession) decode(*Decoder)                         {}
func (r *CloseSession) withPaths(func(string) string) Request { return r }

// Sync asks the server to catch up with the leader.
type Sync struct{ Path string }

// Op implements Request.
func (*Sync) Op() OpCode { return OpSync }

func (r *Sync) encode(e *Encoder)                        { e.String(r.Path) }
func (r *Sync) decode(d *Decoder)                        { r.Path = d.String() }
func (r *Sync) withPaths(to func(string) string) Request { c := *r; c.Path = to(c.Path); return &c }

// Ping keeps the session alive.
type Ping struct{}

// Op implements Request.
func (*Ping) Op() OpCode { return OpPing }

func (*Ping) encode(*Encoder)                         {}
func (*Ping) decode(*Decoder)                         {}
func (r *Ping) withPaths(func(string) string) Request { return r }

// Auth adds an identity to the connection.
type Auth struct {
	Type   int32
	Scheme string
	Auth   []byte
}

// Op implements Request.
func (*Auth) Op() OpCode { return OpAuth }

func (r *Auth) encode(e *Encoder)                     { e.Int32(r.Type); e.String(r.Scheme); e.Buffer(r.Auth) }
func (r *Auth) decode(d *Decoder)                     { r.Type, r.Scheme, r.Auth = d.Int32(), d.String(), d.Buffer() }
func (r *Auth) withPaths(func(string) string) Request { return r }

// Sasl is one step of a SASL exchange.
type Sasl struct{ Token []byte }

// Op implements Request.
func (*Sasl) Op() OpCode { return OpSasl }

func (r *Sasl) encode(e *Encoder)                     { e.Buffer(r.Token) }
func (r *Sasl) decode(d *Decoder)                     { r.Token = d.Buffer() }
func (r *Sasl) withPaths(func(string) string) Request { return r }

// WhoAmI asks for the connection's identities.
type WhoAmI struct{}

// Op implements Request.
func (*WhoAmI) Op() OpCode { return OpWhoAmI }

func (*WhoAmI) encode(*Encoder)                         {}
func (*WhoAmI) decode(*Decoder)                         {}
func (r *WhoAmI) withPaths(func(string) string) Request { return r }

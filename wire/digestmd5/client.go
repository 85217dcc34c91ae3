package digestmd5

import "fmt"

// NewClient starts the client side of an exchange. uri is URI or QuorumURI.
func NewClient(uri, user, password string) *Client {
	return &Client{uri: uri, user: user, password: password}
}

// Client is the client side of one exchange.
type Client struct {
	uri             string
	user            string
	password        string
	expectedRspauth string // the expected rspauth, by which the server authenticates itself; "" until the response is sent
	started         bool
}

// User returns the name that the client authenticates as.
func (c *Client) User() string { return c.user }

// Refused returns the likely reason why the server rejected the authentication, since the server gives none.
func (c *Client) Refused() string { return "wrong user or password" }

// Step takes the server's last token, nil at first, and returns the next one to send. Once there is none, done is true.
func (c *Client) Step(token []byte) (next []byte, done bool, err error) {
	switch {
	case !c.started:
		c.started = true
		return []byte{}, false, nil
	case c.expectedRspauth != "":
		if string(token) != c.expectedRspauth {
			return nil, false, fmt.Errorf("%w: DIGEST-MD5 mutual authentication failed: the server's response (rspauth) does not match the password",
				ErrMalformed)
		}
		return nil, true, nil
	}
	challenge, err := Parse(token)
	if err != nil {
		return nil, false, err
	}
	d := Directives{"nonce": challenge["nonce"], "cnonce": NewNonce(), "nc": "00000001", "realm": challenge["realm"], "digest-uri": c.uri}
	secret := d.Secret(Latin1(c.user), Latin1(c.password))
	c.expectedRspauth = "rspauth=" + d.Response(secret, ":")
	return fmt.Appendf(nil, `charset=utf-8,username="%s",realm="%s",nonce="%s",nc=%s,cnonce="%s",digest-uri="%s",response=%s,qop=auth`,
		quote(c.user), quote(d["realm"]), quote(d["nonce"]), d["nc"], d["cnonce"], c.uri, d.Response(secret, "AUTHENTICATE:")), false, nil
}

package link

import "troupe/wire/peermsg"

// DialHold keeps a server from dialing certain addresses, for links and requests alike. Any goroutine may call its methods.
type DialHold interface {
	// CheckDial returns why an address must not be dialed, or nil.
	CheckDial(address string) error
	// OnHello sees each Hello before its source address is confirmed, because the confirmation needs a dial.
	OnHello(peermsg.Hello)
}

// SetDialHold replaces the hold.
func (n *Network) SetDialHold(h DialHold) { n.hold.Store(&h) }

func (n *Network) checkDial(address string) error {
	if hold := n.hold.Load(); hold != nil {
		return (*hold).CheckDial(address)
	}
	return nil
}

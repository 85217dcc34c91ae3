package config

import "troupe/actors/config/keeper"

// Binding is the port and the addresses on which a listener binds.
type Binding struct {
	Address string // host to bind; "" means all interfaces
	Port    int
	// Hosts has the listen_host addresses of a ClickHouse Keeper configuration, wildcards first. If there are any, the
	// port binds them instead of Address.
	Hosts []string
	// Optional lets the server start if it can bind at least one of the Hosts (Keeper's listen_try).
	Optional bool
}

// ClientBinding returns where the client port listens.
func (c Config) ClientBinding() Binding {
	return c.binding("clientPortAddress", c.ClientAddress, c.ClientPort)
}

// SecureBinding returns where the TLS client port listens.
func (c Config) SecureBinding() Binding {
	return c.binding("secureClientPortAddress", c.Secure.Address, c.Secure.Port)
}

// AdminBinding returns where the admin server listens.
func (c Config) AdminBinding() Binding {
	return c.binding("admin.serverAddress", c.Admin.Address, c.Admin.Port)
}

// AdminHTTPSBinding returns where the admin server's second port listens, if Keeper.HTTPS is set.
func (c Config) AdminHTTPSBinding() Binding {
	return c.binding(keeper.HTTPSPort, c.Admin.Address, c.Keeper.HTTPSPort)
}

// ExporterBinding returns where one of the ports for Prometheus listens.
func (c Config) ExporterBinding(port int) Binding {
	return c.binding(exporterPrefix+"httpHost", c.Exporter.Address, port)
}

func (c Config) binding(addressKey, address string, port int) Binding {
	return Binding{Address: address, Port: port, Hosts: c.Keeper.ListenHosts[addressKey], Optional: c.Keeper.ListenTry}
}

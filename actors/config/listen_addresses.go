package config

import "troupe/actors/config/keeper"

// Binding is the port and the addresses on which a listener binds.
type Binding struct {
	Address string // host to bind; "" means all interfaces
	Port    int
	// Hosts has the listen_host addresses of a ClickHouse Keeper configuration, wildcards first. If there are any, the
	// port binds them instead of Address.
	Hosts []string
	// SkipUnusableHosts lets the server start if it can bind at least one of the Hosts (Keeper's listen_try).
	SkipUnusableHosts bool
}

// ClientPortBinding returns where the client port listens.
func (c Config) ClientPortBinding() Binding {
	return c.binding("clientPortAddress", c.ClientAddress, c.ClientPort)
}

// TLSClientBinding returns where the TLS client port listens.
func (c Config) TLSClientBinding() Binding {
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

// PrometheusBinding returns where one of the ports for Prometheus listens.
func (c Config) PrometheusBinding(port int) Binding {
	return c.binding(exporterPrefix+"httpHost", c.Exporter.Address, port)
}

func (c Config) binding(addressKey, address string, port int) Binding {
	return Binding{Address: address, Port: port, Hosts: c.Keeper.ListenHosts[addressKey], SkipUnusableHosts: c.Keeper.ListenTry}
}

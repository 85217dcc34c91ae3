package config

import (
	"math"
	"net/url"
)

// Traces contains the settings of exported traces.
type Traces struct {
	Endpoint string // URL of an OTLP collector; "" exports nothing
	OneOf    int    // sampling ratio N: one in N requests is traced, in addition to the slow ones
}

func traceKeys(c *Config) []Key {
	return []Key{
		supportedKey("traces.endpoint", "",
			"the URL of an OpenTelemetry collector, such as http://127.0.0.1:4318; "+
				"the server sends it traces of slow requests and of a random sample of other requests", traceEndpoint),
		supportedKey("traces.oneOf", "1000", "the trace sampling rate: with N, one in N requests is traced",
			intRule(&c.Traces.OneOf, 1, math.MaxInt32, "a number of requests")),
	}
}

func traceEndpoint(p *parser, e entry) {
	u, err := url.Parse(e.value)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" {
		p.invalidValue(e, "want a URL, such as http://127.0.0.1:4318 (OTLP over HTTP)")
		return
	}
	if u.User != nil { // credentials in the URL would be shown with the configuration, but never sent
		p.refuse(e, "the URL must not contain credentials; pass them in the environment variable OTEL_EXPORTER_OTLP_HEADERS")
		return
	}
	p.cfg.Traces.Endpoint = e.value
}

package wire

import "testing"

func TestParseTrace_ParsesClickHouseTraceContext(t *testing.T) {
	p := ParseTrace([TraceContextLines]string{"c2e2c2b0-0a7f-4f2e-9d8e-0123456789ab", "1311768467463790320", "", "1"})
	if p == nil || p.Trace[0] != 0xc2 || p.Trace[15] != 0xab || p.Span != 0x123456789abcdef0 || !p.Sampled {
		t.Errorf("trace context = %+v, want trace c2...ab, span 0x123456789abcdef0, sampled", p)
	}
	for _, lines := range [][TraceContextLines]string{{}, {"c2", "1", "", "1"}, {"c2e2c2b0-0a7f-4f2e-9d8e-0123456789ab", "x", "", "1"},
		{"c2e2c2b0-0a7f-4f2e-9d8e-0123456789ab", "1", "", "256"}} {
		if p := ParseTrace(lines); p != nil {
			t.Errorf("ParseTrace(%q) = %+v, want nil", lines, p)
		}
	}
}

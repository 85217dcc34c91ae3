package membership

import (
	"testing"
)

func TestParseServer_AcceptsApacheForms(t *testing.T) {
	want := Server{Host: "zoo1", QuorumPort: 2888, ElectionPort: 3888, ClientAddress: "10.0.0.1", ClientPort: 2181}
	for _, value := range []string{
		"zoo1:2888:3888;10.0.0.1:2181", "zoo1:2888:3888:participant;10.0.0.1:2181", "zoo1:2888:3888;10.0.0.1:2181;",
		"zoo1:2888:3888|;10.0.0.1:2181", "zoo1:2888:3888|zoo1:2888:3888;10.0.0.1:2181",
		" zoo1 : 2888 : 3888 ; 10.0.0.1 : 2181 ", "zoo1:2888:3888:Participant ;10.0.0.1:2181",
	} {
		if got, err := ParseServer(value); err != nil || !got.Equal(want) {
			t.Errorf("%s: got %+v, %v; want %+v", value, got, err, want)
		}
	}
	for value, want := range map[string]string{"zoo1:2888:3888;2181;2281": ";0.0.0.0:2181;0.0.0.0:2281", "zoo1:2888:3888;;10.0.0.1:2281": ";;10.0.0.1:2281"} {
		if got, err := ParseServer(value); err != nil || got.Line() != "zoo1:2888:3888:participant"+want {
			t.Errorf("%s: got %s, %v; want the suffix %q", value, got.Line(), err, want)
		}
	}
}

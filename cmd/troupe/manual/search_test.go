package manual

import (
	"slices"
	"strings"
	"testing"
)

func TestSearch_RanksTheRightSectionInTheTopThree(t *testing.T) {
	for query, want := range map[string]string{
		"troubleshooting":        "Troubleshooting",
		"mTLS":                   "Client certificates (mTLS)",
		"rolling restart":        "Rolling restart",
		"rollback":               "Roll back",
		"disaster recovery":      "Disaster recovery",
		"split brain":            "Split brain",
		"sizing":                 "Sizing",
		"certificate rotation":   "Renew a certificate",
		"performance tuning":     "Performance tuning",
		"how do I add a node":    "Add a server",
		"remove server":          "Remove a server",
		"cloned machine":         "Cloned disks and machines",
		"benchmarking":           "Benchmark an ensemble",
		"load test":              "Benchmark an ensemble",
		"self-managed":           "Self-managed ensembles",
		"autopilot":              "Autopilot",
		"scale down":             "Scale down",
		"join_pending":           "Bootstrap and membership",
		"memory full":            "Out of memory",
		"disk full":              "The disk is full",
		"lost quorum":            "A majority has lost its data",
		"data corruption":        "Disk faults",
		"session expired":        "Sessions expire",
		"too many connections":   "Clients are disconnected",
		"rate limiting":          "Set a weight or a rate limit",
		"point-in-time recovery": "Restore",
		"CVE":                    "Vulnerability scanning and security updates",
		"mirroring":              "Replicate to another site",
		"block ip":               "One client overloads the ensemble",
		"client retry":           "Reconnects and retries",
		"etcdctl":                "Equivalents of etcd commands",
		"kerb":                   "Kerberos (GSSAPI)",
		"ssl.crl":                "Certificate revocation",

		// Error messages of ZooKeeper and etcd.
		"Unable to load database on disk": "The server does not start",
		"Cannot open channel to":          "No leader or no quorum",
		"Packet len is out of range":      "Clients are disconnected",
		"Refusing session request":        "Clients are disconnected",
		"database space exceeded":         "Out of memory",
	} {
		hits, unknown := Search(query)
		var got []string
		for _, h := range hits[:min(len(hits), 3)] {
			got = append(got, h.Heading)
		}
		if !slices.Contains(got, want) || unknown != nil {
			t.Errorf("Search(%q) = %q with unknown words %q, want %q among them", query, got, unknown, want)
		}
	}
}

func TestSearch_ExcerptHasTheQuery(t *testing.T) {
	hits, _ := Search("maximum CRL size")
	if want := "The maximum CRL size is 16 MiB."; len(hits) == 0 || hits[0].Excerpt != want {
		t.Errorf("hits = %+v, want the excerpt %q first", hits, want)
	}
}

func TestSearch_ReportsUnknownWords(t *testing.T) {
	for query, want := range map[string]string{"disk xyzzy": "xyzzy", "": "", "the": "", "!?": ""} {
		if _, unknown := Search(query); strings.Join(unknown, " ") != want {
			t.Errorf("Search(%q): unknown words = %q, want %q", query, unknown, want)
		}
	}
}

package reason

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"troupe/cluster/health"
)

func TestTable_EveryReasonIsOneUniqueLineWithACode(t *testing.T) {
	snakeCase, seen := regexp.MustCompile(`^[a-z]+(_[a-z]+)*$`), make(map[string]bool)
	for i, r := range AllTemplates() {
		if r.Text == "" || strings.ContainsAny(r.Text, "\n%") || seen[r.Text] || !snakeCase.MatchString(r.Code) {
			t.Errorf("reason %d = %#v, want a unique line and a code in snake case", i, r)
		}
		seen[r.Text] = true
	}
}

func TestMessages_HaveACodeOfTheirOwn(t *testing.T) {
	seen := make(map[string]bool)
	for _, r := range AllTemplates() {
		code := r.Messages()[0].Code
		if seen[code] {
			t.Errorf("%q shares the message code %s, and would get another reason's translation: add it to variants", r.Text, code)
		}
		seen[code] = true
	}
}

func TestMessages_WithholdErrors(t *testing.T) {
	failure := errors.New("open /data/LOG: EOF")
	for _, r := range []health.Reason{Restarting.New(failure), FromError(failure)} {
		if messages := fmt.Sprint(r.Messages()); strings.Contains(messages, "EOF") || !strings.Contains(r.Text, "EOF") {
			t.Errorf("text = %q and messages = %s, want the error only in the text", r.Text, messages)
		}
	}
}

// TestTable_RemediesThatMentionDataDirAlsoMentionDataLogDir: a remedy that moves data out of dataDir must also name
// dataLogDir, because the server would otherwise rebuild the data from the log.
func TestTable_RemediesThatMentionDataDirAlsoMentionDataLogDir(t *testing.T) {
	for k, l := range reasonTexts {
		if Kind(k) != LogDiverged && strings.Count(l.remedy, "dataDir") != strings.Count(l.remedy, "dataDir and dataLogDir") {
			t.Errorf("remedy %q names dataDir without dataLogDir", l.remedy)
		}
	}
}

func TestFromError_KeepsTheCodeOfAWrappedReason(t *testing.T) {
	want := ApplyLag.New(7, "2s")
	if got := FromError(fmt.Errorf("not ready: %w", want)); got != want {
		t.Errorf("FromError(wrapped reason) = %#v, want %#v", got, want)
	}
	if got := FromError(errors.New(want.Text)); got.Code != Unknown {
		t.Errorf("code of a plain error with a reason's text = %q, want %q", got.Code, Unknown)
	}
}

func TestReasons_NameTheNetworkBeforeTheyGiveUpOnSilentServers(t *testing.T) {
	givesUp := regexp.MustCompile(`(is|are) permanently lost`)
	for _, r := range AllTemplates() {
		if at := givesUp.FindStringIndex(r.Text); at != nil && !strings.Contains(r.Text[:at[0]], "the firewall and the source address") {
			t.Errorf("%s does not name the firewall and the source address first: %s", r.Code, r.Text)
		}
	}
}

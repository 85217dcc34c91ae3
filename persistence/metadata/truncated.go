package metadata

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"troupe/persistence/durable"
	"troupe/wire/schema"
)

// TruncatedFile has the latest records that the server has dropped without knowing them to be committed, as one line of JSON
// each, between a header line and a checksum line. Of a tail that exceeds maxTruncatedBytes, it has only the beginning. Only
// operators read it: after a second fault, such a record may be the last copy of an acknowledged write.
var TruncatedFile = File{Name: "truncated", description: "the records that were dropped as uncommitted"}

// maxTruncatedBytes bounds TruncatedFile.
const maxTruncatedBytes = 8 << 20

// truncatedRecord is a line of TruncatedFile.
type truncatedRecord struct {
	Zxid    string    `json:"zxid"`
	Time    time.Time `json:"time"`
	Session string    `json:"session"`
	Op      string    `json:"op"`
	Request any       `json:"request"` // the encoded request, if it cannot be decoded
}

// SaveTruncated adds a log's tail to TruncatedFile, where it displaces the oldest records. Of a tail that is too large by
// itself, the beginning is kept, which is the likeliest to have been acknowledged, and the error says where the copy ends.
func SaveTruncated(dataDir string, files durable.FileSystem, tail []schema.Record) error {
	var added strings.Builder
	var tooLarge error
	for i := range tail {
		line, err := formatTruncated(&tail[i])
		if err != nil {
			return err
		}
		if added.Len()+len(line) > maxTruncatedBytes {
			tooLarge = fmt.Errorf("the file %s holds only %d bytes, so it lacks the records from %v on", TruncatedFile.Name, maxTruncatedBytes, tail[i].Zxid)
			break
		}
		added.WriteString(line)
	}
	h := DirOf(dataDir, files)
	earlier, err := TruncatedFile.readAdvisory(h)
	if err != nil || strings.HasSuffix(earlier, added.String()) { // each attempt at a snapshot saves the same tail
		return cmp.Or(err, tooLarge)
	}
	for len(earlier)+added.Len() > maxTruncatedBytes {
		_, earlier, _ = strings.Cut(earlier, "\n")
	}
	return cmp.Or(TruncatedFile.Write(h, earlier+added.String()), tooLarge)
}

func formatTruncated(r *schema.Record) (string, error) {
	line := truncatedRecord{Zxid: r.Zxid.String(), Time: time.UnixMilli(r.Time).UTC(), Session: r.Session.String(), Op: r.Op.String(), Request: r.Body}
	if request, err := r.DecodedRequest(); err == nil {
		line.Request = request
	}
	b, err := json.Marshal(line)
	return string(b) + "\n", err
}

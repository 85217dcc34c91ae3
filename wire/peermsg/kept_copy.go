package peermsg

import "troupe/wire"

// KeptCopy reports that a server has kept its data when a leader's snapshot replaced them. It is JSON, between servers and
// on disk.
type KeptCopy struct {
	Server    wire.ServerID `json:"server"`
	Directory string        `json:"directory"` // in that server's dataDir
	KeptAt    int64         `json:"kept"`      // Unix time in milliseconds
	CopyContent
	Acknowledged bool `json:"acknowledged,omitempty"` // an operator has seen the report
	Deleted      bool `json:"deleted,omitempty"`      // the server no longer has the directory
	// IsUncommittedTail qualifies CopyLongerImport: see health.MarkUncommittedTails.
	IsUncommittedTail bool `json:"uncommitted_tail,omitempty"`
}

// CopyContent says why a copy is kept, and what it has.
type CopyContent struct {
	Cause CopyCause `json:"cause"`
	Zxid  wire.Zxid `json:"zxid"` // the last write that the server had committed or imported
	// FirstLostZxid is set for CopyDiverged, unless the histories do not show where the loss begins.
	FirstLostZxid wire.Zxid `json:"first_lost,omitempty"`
	// EnsembleImportZxid is set for CopyLongerImport. It is the end of the data from which the ensemble has begun.
	EnsembleImportZxid wire.Zxid `json:"ensemble_import,omitempty"`
}

// CopyCause is why a server has kept a copy.
type CopyCause string

// The causes. Their values are part of the wire format, of the disk format and of the HTTP API.
const (
	CopyDiverged       CopyCause = "log_diverged"    // the ensemble lacks committed writes, which a LostWrites reports
	CopyStandalone     CopyCause = "standalone_data" // the server had run standalone, and is no proven clone
	CopyUnproven       CopyCause = "history_unknown" // the histories do not show whether the ensemble has the writes
	CopyDigestMismatch CopyCause = "tree_differed"
	CopyLongerImport   CopyCause = "longer_import"
)

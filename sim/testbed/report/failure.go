package report

import (
	"cmp"
	"regexp"
	"strings"

	"lockstep/checker"
)

// Shard places a run in its sweep, so that a merge can tell what is missing.
type Shard struct {
	Sweep string `json:"sweep"` // the seeds, drills and settings, equal in all shards
	Index uint64 `json:"index"` // from 1
	Count uint64 `json:"count"`
	Runs  int    `json:"runs"` // planned for this shard; 0 in a sweep by time
}

// Source is how commands name the run's drill: by its file or id.
func (r *Report) Source() string { return cmp.Or(r.File, r.Drill) }

// Signature identifies a finding across runs, such as "ledger/lost".
type Signature string

// Judge is the judge that made the finding.
func (s Signature) Judge() string {
	judge, _, _ := strings.Cut(string(s), "/")
	return judge
}

var particulars = regexp.MustCompile(`\{[a-c\d# ]*\}|broker-[a-z]\b|-?\w*\d[\w.#]*`)

// Signature is that of the finding that failed the run; empty if it passed. Panics and failed
// assertions in the product are told apart by their text, without numbers and node names.
func (r *Report) Signature() Signature {
	line, _, _ := strings.Cut(r.Reason, "\n")
	f, isFinding := checker.ParseFinding(line)
	kind := f.Judge + "/" + f.Name
	switch {
	case r.Verdict == Pass:
		return ""
	case !isFinding:
		return Signature(string(r.Verdict) + "/" + particulars.ReplaceAllString(line, "N"))
	case kind == "world/panic" || kind == "world/invariant":
		_, text, _ := strings.Cut(f.Text, ": ")
		return Signature(kind + ": " + particulars.ReplaceAllString(text, "N"))
	}
	return Signature(kind)
}

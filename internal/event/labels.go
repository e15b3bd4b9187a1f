package event

import "cmp"

// fieldLabels are the printed names of the fields whose meaning depends on the kind.
type fieldLabels struct{ off, off2, count, text string }

var labelsByKind = map[Kind]fieldLabels{
	Started:             {off: "end", off2: "durable", text: "incarnation"},
	RoleApplied:         {text: "role"},
	PromotionBegun:      {off: "end"},
	BarrierAppended:     {off: "start", off2: "end"},
	Writable:            {off: "end"},
	Serving:             {off: "end"},
	LeaseInstalled:      {count: "generation"},
	LeaseExpired:        {count: "generation"},
	LeaseGranted:        {count: "generation"},
	SlaveJoined:         {off: "verified", text: "incarnation"},
	SlaveLeft:           {off: "acked", text: "reason"},
	Following:           {off: "from"},
	Truncated:           {off: "new-end", off2: "old-end", count: "bytes"},
	EpochRecorded:       {off: "start"},
	HandshakeRefused:    {off: "end", text: "reason"},
	ChunkRefused:        {off: "offered", off2: "own-end", text: "reason"},
	RebuildNeeded:       {off: "end", text: "reason"},
	ConfirmFrozen:       {off: "confirm", count: "thaws"},
	ConfirmThawed:       {off: "confirm"},
	Proven:              {off: "confirm"},
	DiskFailed:          {text: "error"},
	TablesFound:         {count: "entries"},
	Expired:             {off: "min-offset", text: "file"},
	RecordRepaired:      {count: "records", text: "from"},
	LogForked:           {text: "reason"},
	Salvaged:            {off: "from", off2: "to", count: "messages"},
	Rolled:              {off: "start"},
	LeaderChanged:       {count: "term", text: "address"},
	BrokerRegistered:    {text: "incarnation"},
	Elected:             {off: "end", text: "election"},
	SetAltered:          {off: "floor"},
	SnapshotTaken:       {count: "index"},
	SnapshotInstalled:   {count: "index"},
	MembersChanged:      {count: "index"},
	RouteChanged:        {text: "address"},
	BrokerExpired:       {text: "address"},
	RouteLearned:        {text: "address"},
	RequestRefused:      {count: "request", text: "reason"},
	SendResent:          {text: "key"},
	ClientRetry:         {count: "ticket", text: "reason"},
	Mark:                {text: "name"},
	Demoted:             {text: "reason"},
	NotWritable:         {text: "reason"},
	StoreSuspect:        {text: "reason"},
	ClaimBroken:         {text: "reason"},
	RegisterRefused:     {text: "reason"},
	ElectionFailed:      {text: "reason"},
	AlterRefused:        {text: "reason"},
	RegistrationIgnored: {text: "reason"},
	FrameRejected:       {text: "reason"},
}

// labels returns the kind's labels, with general ones where it has none.
func (k Kind) labels() fieldLabels {
	l := labelsByKind[k]
	return fieldLabels{cmp.Or(l.off, "offset"), cmp.Or(l.off2, "end"), cmp.Or(l.count, "count"), cmp.Or(l.text, "detail")}
}

package report

// Omission is a load, a fault or a check that a run has left out because of a user's setting.
type Omission struct {
	What    string `json:"what"`
	Setting string `json:"setting"` // such as "messageIndexEnable=false"
}

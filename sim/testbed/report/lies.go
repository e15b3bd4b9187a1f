package report

// Lies is what a run with falsified answers tells "drill mutants --answers".
type Lies struct {
	Told    string             `json:"told,omitempty"`    // the name of the lie
	Chances map[string]Chances `json:"chances,omitempty"` // of the lies that could be told, by name
	Misfits []string           `json:"misfits,omitempty"` // answers that have more than their known types
}

// Chances says how often a run could tell a lie.
type Chances struct {
	Count int `json:"count"`
	First int `json:"first"` // how many frames were sent before the first
}

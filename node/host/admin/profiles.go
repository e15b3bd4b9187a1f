package admin

import "net/http/pprof"

// ServeProfiles adds Go's profiles at /debug/pprof/. They are protected like /metrics.
// The command line is left out, because --set can carry a secret.
func (p *Port) ServeProfiles() {
	p.routes.HandleFunc("GET /debug/pprof/", pprof.Index)
	p.routes.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	p.routes.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
	p.routes.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
	p.routes.HandleFunc("POST /debug/pprof/symbol", pprof.Symbol)
}

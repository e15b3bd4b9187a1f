package model

import (
	"time"

	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// Row is what the model knows of one request.
type Row struct {
	Code int32
	// Allows judges an answer. It may be called more than once for the same one. It is nil for a request without answers.
	Allows func(x *Exchange)
	// Draw makes such a request. It is nil if only servers or other workloads may.
	Draw func(d *Draw) wire.Frame
}

// anyCode is the code of a row for all requests that have none of their own.
const anyCode = -1

// Server is one kind of server.
type Server struct {
	rows  map[int32]*Row
	drawn []*Row // those with Draw
	// arrives has the functions that see a request as it arrives, also a one-way request.
	arrives map[int32]func(x *Exchange)

	// address draws where a request goes. It returns "" if the world has no such server.
	address func(d *Draw) string
	// unable reports whether something beside the request explains a refusal, such as a fault or the server's role.
	unable func(x *Exchange) bool
	// patience is how long the answer may take at a calm server. With 0, or without this function, there is no bound.
	patience func(x *Exchange) time.Duration
}

// The kinds of server. Each has a file whose init function gives it its rows.
var (
	brokers     = newServer()
	namesrvs    = newServer()
	controllers = newServer()
	proxies     = newServer()

	servers = []*Server{brokers, namesrvs, controllers, proxies}
)

func newServer() *Server {
	return &Server{rows: map[int32]*Row{}, arrives: map[int32]func(*Exchange){}}
}

func serverOf(name string) *Server {
	switch {
	case setup.IsBroker(name):
		return brokers
	case setup.IsNamesrv(name):
		return namesrvs
	case setup.IsController(name):
		return controllers
	case setup.IsProxy(name):
		return proxies
	}
	return nil
}

func (s *Server) declare(rows []Row) {
	for i := range rows {
		s.rows[rows[i].Code] = &rows[i]
		if rows[i].Draw != nil {
			s.drawn = append(s.drawn, &rows[i])
		}
	}
}

func (s *Server) row(code int32) *Row {
	if row := s.rows[code]; row != nil {
		return row
	}
	return s.rows[anyCode]
}

// withHeader decodes the request's header for allows. A server must refuse one that does not decode.
func withHeader[H any](allows func(x *Exchange, h *H)) func(*Exchange) {
	return func(x *Exchange) {
		var h H
		if x.Request.Header(&h) != nil {
			x.refusesMalformed()
			return
		}
		allows(x, &h)
	}
}

// withBody is withHeader for a body in JSON.
func withBody[B any](allows func(x *Exchange, body *B)) func(*Exchange) {
	return func(x *Exchange) {
		var body B
		if wire.UnmarshalBody(x.Request.Body, &body) != nil {
			x.refusesMalformed()
			return
		}
		allows(x, &body)
	}
}

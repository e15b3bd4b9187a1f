// Package service serves the requests that read or change the replicated state.
package service

import (
	"lockstep/node/controller/internal/config"
	"lockstep/node/controller/internal/consensus"
	"lockstep/node/controller/internal/election"
	"lockstep/node/controller/internal/env"
	"lockstep/node/controller/internal/liveness"
	"lockstep/node/controller/internal/state"
)

// Service answers the requests that read or change the replicated state.
type Service struct {
	env       *env.Env
	o         *config.Options
	state     *state.State
	raft      *consensus.Raft
	brokers   *liveness.View
	elections *election.Elections

	refused []refusedBroker
}

// NewService returns the handlers over the other parts.
func NewService(en *env.Env, log *consensus.Raft, brokers *liveness.View, elections *election.Elections) *Service {
	return &Service{env: en, o: en.Options, state: en.State, raft: log, brokers: brokers, elections: elections}
}

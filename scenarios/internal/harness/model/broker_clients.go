package model

type clients struct{}

func (m *Model) sweepBroker(*process) {}

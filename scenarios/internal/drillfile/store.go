package drillfile

import (
	"slices"
	"strings"

	"lockstep/scenarios/internal/harness/faultmodel"
)

// damagesController reports a fault that changes durable bytes, and whose targets may include a controller.
func (f *fault) damagesController() bool {
	return faultmodel.DamagesBytes(f.kind()) && slices.ContainsFunc(slices.Concat(f.sides...), target.mayBeController)
}

func (t target) mayBeController() bool {
	return t.controllers > 0 || t.name == rest || t.name == subject || strings.HasPrefix(t.name, "@zone/")
}

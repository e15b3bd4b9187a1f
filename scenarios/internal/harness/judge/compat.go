package judge

import (
	"slices"

	"lockstep/internal/ha"
	"lockstep/node/controller"
	"lockstep/scenarios/internal/harness/setup"
)

// No judge uses what is in this file. It stays because earlier releases have exported it.

// Skips reports whether the log of an epoch's master lacks an earlier epoch.
func (j *Judge) Skips(node string, own, earlier ha.MasterEpoch) bool {
	group := setup.GroupOf(node)
	past := j.truth.Past(group, j.truth.ID(node), j.BeginOf(group, own))
	isEarlier := func(e ha.EpochStart) bool { return e.Epoch == earlier }
	return len(past) > 0 && past[0].Epoch < earlier && earlier < own && !slices.ContainsFunc(past, isEarlier)
}

// Present are the members and retained members that run.
func (t *Truth) Present(group string) ha.IDs {
	rec := t.Group(group).last
	var out ha.IDs
	for _, id := range t.Brokers(group) {
		if (rec.Set.Has(id) || rec.Retained.Has(id)) && t.up(t.Node(group, id)) {
			out = append(out, id)
		}
	}
	return ha.NewIDs(out...)
}

// Intact reports whether a member of a group may win a clean election. The record is believed where it
// says yes. Where it says no, a fault must explain that.
func (t *Truth) Intact(group string, m *controller.Member) bool {
	return m.Electable || !t.AtRisk(t.Node(group, m.ID))
}

// Held reports whether lost packets have kept a node from a controller at some time since an instant.
func (t *Truth) Held(node string, since int64) bool {
	return t.faults.LostPackets(node, since)
}

// Scars are the bytes of one log that faults have destroyed, and that are not back on its disk.
type Scars []scar

type scar struct {
	at  ha.LogOffset
	was []byte
}

// ScarsOf returns a node's scars.
func (t *Truth) ScarsOf(node string) (all Scars) {
	for _, s := range Written(t).Scars(node) {
		all = append(all, scar{OffsetOf(s), s.Was})
	}
	return all
}

// NoteScars has nothing to do: a disk notes its own scars.
func (t *Truth) NoteScars(string) {}

// RestoreScars has nothing to do: an image carries its scars.
func (t *Truth) RestoreScars(string, Scars) {}

// DamageRestored lets the ledger look at a disk that has gone back to a damaged image.
func (j *Judge) DamageRestored(node string) { j.Ledger.Harmed(setup.GroupOf(node), j.truth.ID(node)) }

// Scarred reports whether a fault has ever destroyed bytes on a node's present disk.
func (j *Judge) Scarred(node string) bool { return j.truth.disk(node).Harms() > 0 }

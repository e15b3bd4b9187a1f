package simtest

import (
	"fmt"
	"maps"
	"slices"

	"lockstep/sim"
	"lockstep/storage/vfs"
)

// places is how many places the arg of a changed byte or a bad sector tells apart. Each file has an equal share of
// them, so a small file of votes is hit as often as a long log. A place moves little when shrinking shortens the files.
const places = 1_000_000

// damageSoon carries out a strike in an event of its own, because a disk cannot be read inside one of its
// operations. The next strike of the chain waits for that, so that it knows the victim.
func (d *disks) damageSoon(a *aimed, servers []string) {
	n := d.nemesis
	a.underWay = true
	n.world.At(int64(n.now()+a.after), func() {
		d.damage(a, servers)
		a.underWay, a.doneAt = false, n.now()
		n.fireTimed()
	})
}

// damage takes each of some servers in turn, as far as the test tolerates.
func (d *disks) damage(a *aimed, servers []string) {
	var victims []string
	for _, server := range servers {
		damaged := union(d.damaged, []string{server})
		switch {
		case !d.nemesis.open():
		case !d.toleratesDamage(damaged):
			a.missed = "the test does not tolerate it"
		case !d.damageDisk(a, server):
			a.missed = server + " has nothing on its disk to damage"
		default:
			d.damaged, victims = damaged, append(victims, server)
		}
	}
	if len(victims) > 0 {
		a.hit, a.victim = true, victims[0]
	}
}

// damageDisk reports whether the disk had anything to lose.
func (d *disks) damageDisk(a *aimed, server string) bool {
	disk := d.nemesis.world.Node(server).Disk()
	if a.effect == emptyDisk {
		return d.empty(a, server, disk)
	}
	files := disk.WrittenBack()
	if len(files) == 0 {
		return false
	}
	file, within, off := locate(files, a.arg)
	text := fmt.Sprintf("the lowest bit of %s changes", describeBytes(file, vfs.Range{Off: off, End: off + 1}))
	if a.effect == badSector {
		start := off - off%vfs.SectorSize
		sector := vfs.Range{Off: start, End: min(start+vfs.SectorSize, within.End)}
		text = fmt.Sprintf("a bad sector makes %s unreadable", describeBytes(file, sector))
	}
	d.note(harm{server: server, effect: a.effect, text: text})
	d.nemesis.inject(&sim.Fault{Kind: a.effect.kind(), Label: string(a.effect), Nodes: []string{server}, Text: fmt.Sprintf("%s@%d", file, off)})
	return true
}

// locate finds the byte at a place, and the range that holds it.
func locate(files []vfs.FileRanges, place int64) (file string, within vfs.Range, off int64) {
	scaled := place * int64(len(files))
	chosen := files[scaled/places]
	var size int64
	for _, r := range chosen.Ranges {
		size += r.End - r.Off
	}
	skip := scaled % places * size / places
	for _, within = range chosen.Ranges {
		if skip < within.End-within.Off {
			break
		}
		skip -= within.End - within.Off
	}
	return chosen.File, within, within.Off + skip
}

// empty ends a server as a crash does, and leaves it no files.
func (d *disks) empty(a *aimed, server string, disk *vfs.Mem) bool {
	sizes := fileSizes(disk.Clone(), ".")
	if len(sizes) == 0 {
		return false
	}
	var files []string
	for _, name := range slices.Sorted(maps.Keys(sizes)) {
		files = append(files, fmt.Sprintf("%q (%d bytes)", name, sizes[name]))
	}
	d.note(harm{server: server, effect: emptyDisk, text: "an empty disk replaces the one with " + listParts(files)})
	d.nemesis.hit(a, []string{server}, nil)
	return true
}

func (d *disks) isDamaged(server string) bool { return slices.Contains(d.damaged, server) }

// toleratesDamage asks the test. Without its word, one server may be damaged.
func (r *run[M]) toleratesDamage(damaged []string) bool {
	if r.test.ToleratesDamage == nil {
		return len(damaged) == 1
	}
	defer r.catch("ToleratesDamage")
	return r.test.ToleratesDamage(slices.Clone(damaged))
}

// union is the sorted set of the names in two lists.
func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

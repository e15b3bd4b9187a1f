package lies

import (
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"

	"lockstep/node/wire"
)

// Lie is one way to falsify the answers to one request.
type Lie struct {
	Name string
	// Free says why no judge needs to notice it. It is "" if one must.
	Free string

	kind *kind
	// tell changes an answer, and reports whether it could. The salt chooses among the entries of lists.
	// With dry it only reports.
	tell func(a *answer, salt int, dry bool) bool
}

// free is a reason, and the patterns of the lies that have it. In a pattern, * does not match a slash.
type free struct {
	reason   string
	patterns []string
}

func freeLists() []free { return slices.Concat(freeOfBrokers, freeOfOthers) }

func matches(pattern, name string) bool {
	ok, _ := path.Match(pattern, name) // the test of the free lists finds a malformed pattern, which matches nothing
	return ok
}

// All lists every lie, in the order of the dispatch tables.
var All = sync.OnceValue(func() (all []*Lie) {
	lists := freeLists()
	for _, k := range kinds() {
		for _, l := range k.lies() {
			for _, f := range lists {
				if l.Free == "" && slices.ContainsFunc(f.patterns, func(p string) bool { return matches(p, l.Name) }) {
					l.Free = f.reason
				}
			}
			all = append(all, l)
		}
	}
	return all
})

// Matching lists the lies that match any pattern. A pattern may leave out its last parts.
func Matching(patterns []string) (chosen []*Lie, err error) {
	if len(patterns) == 0 {
		return All(), nil
	}
	used := map[string]bool{}
	for _, l := range All() {
		wanted := false
		for _, p := range patterns {
			if matches(p+strings.Repeat("/*", max(0, 2-strings.Count(p, "/"))), l.Name) {
				used[p], wanted = true, true
			}
		}
		if wanted {
			chosen = append(chosen, l)
		}
	}
	for _, p := range patterns {
		if !used[p] {
			return nil, fmt.Errorf("no lie matches %q; --answers --list shows their names", p)
		}
	}
	return chosen, nil
}

// lies derives the lies of a kind of answer from its types.
func (k *kind) lies() (all []*Lie) {
	add := func(what string, tell func(a *answer, salt int, dry bool) bool) {
		all = append(all, &Lie{Name: k.name + "/" + what, kind: k, tell: tell})
	}
	whole := func(what string, can func(*answer) bool, change func(*answer)) {
		add(what, func(a *answer, _ int, dry bool) bool {
			ok := can(a)
			if ok && !dry {
				change(a)
			}
			return ok
		})
	}
	whole("refused", (*answer).succeeded, func(a *answer) { a.refuse(wire.CodeSystemError) })
	if k.notFound != 0 {
		whole("not-found", (*answer).succeeded, func(a *answer) { a.refuse(k.notFound) })
	}
	if k.header != nil || k.body != nil && (k.output == nil || k.output.Descriptor().Fields().Len() > 1) {
		whole("empty", (*answer).hasContent, (*answer).empty)
	}
	whole("accepted", (*answer).refused, (*answer).accept)
	if k.method == "" {
		whole("remark", func(*answer) bool { return true }, func(a *answer) { a.remark += "x" })
	}
	parts := func(name string, t reflect.Type, of func(*answer) reflect.Value) {
		for _, p := range placesOf(name, t) {
			add(p.name, func(a *answer, salt int, dry bool) bool { return of(a).IsValid() && p.falsify(of(a), salt, dry) })
		}
	}
	if k.header != nil {
		parts("", k.header, func(a *answer) reflect.Value { return a.header })
	}
	if k.body != nil {
		parts("body", k.body.of, func(a *answer) reflect.Value { return a.body })
	}
	return all
}

package simtest

import (
	"slices"
	"strings"
)

// launched lists the servers that are not retired, or all if there is none.
func (s *scout) launched() []string {
	return orElse(s.nemesis.servers, func(name string) bool { return !s.retired[name] })
}

// orElse lists the names that meet a condition, or all if none does.
func orElse(names []string, meets func(string) bool) []string {
	if !slices.ContainsFunc(names, meets) {
		return names
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !meets(name) })
}

// retire forgets the role of a server.
func (s *scout) retire(node string) {
	s.stepDown(node)
	delete(s.roles, node)
}

// followers lists the servers from the one after the leader to the one before it, without those
// that are retired or idle. It is never empty: a leader that is alone is its own follower.
func (s *scout) followers() []string {
	servers, leader := s.launched(), s.leader(s.nemesis.servers)
	i := slices.Index(servers, leader)
	ring := slices.Concat(servers[i+1:], servers[:i+1])
	ring = orElse(ring, func(name string) bool { return name != leader })
	if s.declaredRoles {
		return orElse(ring, func(name string) bool { return s.roles[name] != "" })
	}
	return ring
}

// roleWord is the first word of a server's role, such as "learner" of "learner in term 3".
func (s *scout) roleWord(node string) string {
	word, _, _ := strings.Cut(s.roles[node], " ")
	return word
}

// withRole lists the running servers whose role begins with a word.
func (s *scout) withRole(word string) []string {
	return slices.DeleteFunc(slices.Clone(s.nemesis.servers), func(name string) bool { return !s.up(name) || s.roleWord(name) != word })
}

// rarestFollower is the running follower whose role the fewest servers have.
func (s *scout) rarestFollower() string {
	peers := func(name string) int { return len(s.withRole(s.roleWord(name))) }
	return slices.MinFunc(orElse(s.followers(), s.up), func(a, b string) int { return peers(a) - peers(b) })
}

package cluster

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// numberedRole matches a target such as "@slave/a/1" or "@follower/0", also inside a zone.
var numberedRole = regexp.MustCompile(`@(slave/[a-z]|follower)/(\d+)`)

// numbering keeps the node that each numbered target of a drill file has had last, by the target without its "@".
// The order of a role's nodes changes when one leaves the set or leads, so a position alone could name one node twice.
type numbering map[string]string

// assignNumbers gives a node to each numbered target of a fault. A target keeps its node while that has the role,
// unless it is among the open ones, which name no particular node.
func (c *Cluster) assignNumbers(targets string, open []string) {
	if c.numbered == nil {
		c.numbered = numbering{}
	}
	for _, match := range numberedRole.FindAllStringSubmatch(targets, -1) {
		target, role := match[0], match[1]
		number, _ := strconv.Atoi(match[2]) // the pattern has checked it
		if slices.Contains(open, target) {
			delete(c.numbered, target[1:])
		}
		c.numbered.assign(role, number, c.Resolve(wholeRole("@"+role)))
	}
}

// assign prefers the candidate at the number's position, and takes none that another number of the role has.
func (n numbering) assign(role string, number int, candidates []string) {
	target := role + "/" + strconv.Itoa(number)
	if number >= len(candidates) || slices.Contains(candidates, n[target]) {
		return
	}
	taken := func(node string) bool {
		for other, has := range n { // tidy:unordered any match gives the same answer
			if has == node && strings.HasPrefix(other, role+"/") {
				return true
			}
		}
		return false
	}
	for _, node := range slices.Concat(candidates[number:], candidates[:number]) {
		if !taken(node) {
			n[target] = node
			return
		}
	}
}

// pick resolves a numbered target among the nodes that have its role now.
func (n numbering) pick(candidates, target []string) []string {
	if node := n[strings.Join(target, "/")]; slices.Contains(candidates, node) {
		return []string{node}
	}
	return kth(candidates, target)
}

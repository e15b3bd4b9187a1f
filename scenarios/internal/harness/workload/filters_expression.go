package workload

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// This file draws SQL92 expressions together with their meaning, which shares no code with the broker's evaluator.

// article is the properties of one message of the workload "filters".
type article struct {
	tag, colour string // an empty colour is absent
	size        int
	fragile     bool
}

var colours = []string{"red", "green", "grey", "o'range"}

const largestSize = 9

func drawArticle(rnd *prng.Source) article {
	return article{
		tag:     setup.Pick(rnd, wantedTag, "other", "other"),
		colour:  setup.Pick(rnd, "", setup.Pick(rnd, colours...), setup.Pick(rnd, colours...)),
		size:    rnd.Intn(largestSize+2) - 1,
		fragile: rnd.Chance(1, 2),
	}
}

func (a article) properties() []byte {
	p := storage.AppendProperty(nil, storage.PropTags, a.tag)
	p = storage.AppendProperty(p, "size", strconv.Itoa(a.size))
	p = storage.AppendProperty(p, "fragile", strconv.FormatBool(a.fragile))
	if a.colour != "" {
		p = storage.AppendProperty(p, "colour", a.colour)
	}
	return p
}

// truth is SQL's three-valued logic, in an order in which AND is the minimum and OR the maximum.
type truth int8

const (
	no      truth = -1
	unknown truth = 0
	yes     truth = 1
)

func truthOf(holds bool) truth {
	if holds {
		return yes
	}
	return no
}

// expression is a filter's text and its meaning.
type expression struct {
	text string
	eval func(article) truth
}

func (e expression) selects(a article) bool { return e.eval(a) == yes }

func (e expression) negated(text string) expression {
	return expression{text, func(a article) truth { return -e.eval(a) }}
}

// drawExpression draws from the grammar, with up to depth levels of operators.
func drawExpression(rnd *prng.Source, depth int) expression {
	if depth == 0 || rnd.Chance(1, 4) {
		return setup.Pick(rnd, drawSizeTest, drawSizeTest, drawColourTest, drawColourTest, drawFlagTest)(rnd)
	}
	left, right := drawExpression(rnd, depth-1), drawExpression(rnd, depth-1)
	return setup.Pick(rnd,
		left.negated("NOT ("+left.text+")"),
		expression{"(" + left.text + " AND " + right.text + ")", func(a article) truth { return min(left.eval(a), right.eval(a)) }},
		expression{"(" + left.text + " or " + right.text + ")", func(a article) truth { return max(left.eval(a), right.eval(a)) }},
	)
}

func drawSizeTest(rnd *prng.Source) expression {
	n := rnd.Intn(largestSize+2) - 1
	literal := fmt.Sprintf(setup.Pick(rnd, "%d", "%+d", "%dL", "%d.0", "%de0"), n)
	ordered := func(operator string, orders ...int) expression {
		return expression{"size " + operator + " " + literal, func(a article) truth { return truthOf(slices.Contains(orders, cmp.Compare(a.size, n))) }}
	}
	bounds := fmt.Sprintf("BETWEEN %s AND %d", literal, n+3)
	between := expression{"size " + bounds, func(a article) truth { return truthOf(n <= a.size && a.size <= n+3) }}
	return setup.Pick(rnd, ordered("=", 0), ordered("<>", -1, 1), ordered("<", -1), ordered("<=", -1, 0), ordered(">", 1), ordered(">=", 0, 1),
		between, between.negated("size NOT "+bounds))
}

func drawColourTest(rnd *prng.Source) expression {
	one, other := setup.Pick(rnd, colours...), setup.Pick(rnd, colours...)
	quoted := func(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }
	test := func(text string, absent truth, holds func(colour string) bool) expression {
		return expression{"colour " + text, func(a article) truth {
			if a.colour == "" {
				return absent
			}
			return truthOf(holds(a.colour))
		}}
	}
	list := "IN (" + quoted(one) + ", " + quoted(other) + ")"
	in := test(list, unknown, func(c string) bool { return c == one || c == other })
	null := test("IS NULL", yes, func(string) bool { return false })
	return setup.Pick(rnd, in, in.negated("colour NOT "+list), null, null.negated("colour IS NOT NULL"),
		test("= "+quoted(one), unknown, func(c string) bool { return c == one }),
		// As in RocketMQ, a search in an absent property is false, negated or not.
		test("CONTAINS 're'", no, func(c string) bool { return strings.Contains(c, "re") }),
		test("NOT STARTSWITH 'gr'", no, func(c string) bool { return !strings.HasPrefix(c, "gr") }),
	)
}

func drawFlagTest(rnd *prng.Source) expression {
	return setup.Pick(rnd,
		expression{"fragile = TRUE", func(a article) truth { return truthOf(a.fragile) }},
		expression{"fragile <> FALSE", func(a article) truth { return truthOf(a.fragile) }},
		expression{"TAGS = '" + wantedTag + "'", byTag.eval},
		expression{"1 < 2.5", func(article) truth { return yes }},
		expression{"FALSE", func(article) truth { return no }},
	)
}

// byTag is a filter of the other kind.
var byTag = expression{wantedTag + " || unused", func(a article) truth { return truthOf(a.tag == wantedTag) }}

// drawBadExpression draws a text that no broker may accept.
func drawBadExpression(rnd *prng.Source) string {
	return setup.Pick(rnd, "size >", "size = NULL", "size < 'a'", "size BETWEEN 3 AND 1", "3 IN ('a')", "colour IN (3)", "(size = 1", "size = 1)",
		"colour = 'open", "size = 99999999999999999999", "size = - a", "size LIKE 'a'", "size ? 1", "size = 1e")
}

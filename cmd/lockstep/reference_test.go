package main

import (
	"cmp"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lockstep/internal/properties"
	"lockstep/internal/rocketmq"
)

var update = flag.Bool("update", false, "rewrite the generated part of docs/reference/configuration.md")

const (
	referencePage   = "../../docs/reference/configuration.md"
	referenceMarker = "<!-- The rest of this page is generated. -->\n"
)

// daemonReference says where a daemon's keys are declared, and how to get their defaults.
type daemonReference struct {
	kind, title, sources string
	minimal              string // the smallest file that loads; its keys have no default
}

var daemonReferences = []daemonReference{
	{"broker", "Broker", "../../node/broker/internal/config/*.go", "brokerName=g|brokerIP1=HOST|controllerAddr=a:1"},
	{"controller", "Controller", "../../node/controller/internal/config/options.go", "controllerDLegerPeers=n0-a:1|controllerDLegerSelfId=n0|listenPort=1"},
	{"namesrv", "Name server", "../../node/namesrv/options.go", ""},
}

func TestConfigurationPageIsCurrent(t *testing.T) {
	t.Setenv("HOME", "~")
	t.Setenv("NAMESRV_ADDR", "")
	old, err := os.ReadFile(referencePage)
	if err != nil {
		t.Fatal(err)
	}
	preface, _, _ := strings.Cut(string(old), referenceMarker)
	page := preface + referenceMarker + "\n## Refused settings\n\n| setting | why |\n|---|---|\n"
	for _, r := range rocketmq.Refusals {
		page += fmt.Sprintf("| `%s=%s` | %s |\n", r.Key, r.Value, r.Why)
	}
	var sections []keySection
	for _, d := range daemonReferences {
		sections = append(sections, d.section(t, page))
	}
	shared := sections[0]
	for _, s := range sections[1:] {
		shared.keep(func(entry string) bool { return slices.Contains(s.rows, entry) || slices.Contains(s.ignored, entry) })
	}
	page += "\n## Keys of brokers, controllers and name servers\n" + shared.String()
	for i, s := range sections {
		s.keep(func(entry string) bool {
			return !slices.Contains(shared.rows, entry) && !slices.Contains(shared.ignored, entry)
		})
		page += "\n## " + daemonReferences[i].title + " keys\n" + s.String()
	}
	page += proxySection()
	if *update {
		if err := os.WriteFile(referencePage, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if page != string(old) {
		t.Error("docs/reference/configuration.md is out of date: go test ./cmd/lockstep -run ConfigurationPage -update")
	}
}

// keySection has a table's row for each key that takes effect, and the names of the other keys.
type keySection struct{ rows, ignored []string }

func (s *keySection) keep(wanted func(entry string) bool) {
	unwanted := func(entry string) bool { return !wanted(entry) }
	s.rows = slices.DeleteFunc(slices.Clone(s.rows), unwanted)
	s.ignored = slices.DeleteFunc(slices.Clone(s.ignored), unwanted)
}

func (s *keySection) String() string {
	return "\n| key | default | meaning |\n|---|---|---|\n" + strings.Join(s.rows, "") + ignoredKeys(s.ignored)
}

// section lists a daemon's keys. A key without a struct field must be explained in the page's preface.
func (d daemonReference) section(t *testing.T, above string) keySection {
	loaded := loadText(t, d.kind, d.minimal)
	defaults, err := properties.Parse(d.kind, []byte(strings.ReplaceAll(loaded.stdout, "|", "\n")))
	if err != nil || loaded.code != 0 {
		t.Fatal(err, loaded.stderr)
	}
	docs, java := keyDocs(t, "*.go", "../../node/daemonconf/*.go", "../../internal/security/settings.go", d.sources), rocketmq.Keys(d.kind)
	keys := slices.Compact(slices.Sorted(slices.Values(optionKeys(d.kind))))
	var rows []string
	for _, key := range keys {
		doc, value, own := docs[key], defaults.Value(key), ""
		if doc.text == "" {
			if !strings.Contains(above, "`"+key+"`") && !strings.Contains(above, "| `"+key+"=") {
				t.Errorf("%s: describe %s in a comment on its field, or in docs/reference/configuration.md", d.kind, key)
			}
			continue
		}
		if value == "" || strings.Contains(d.minimal, key+"=") || key == "enableControllerMode" {
			value = "–"
		} else {
			value = "`" + value + "`" + doc.unit
		}
		if !slices.Contains(java, key) {
			own = " †"
		}
		rows = append(rows, fmt.Sprintf("| `%s`%s | %s | %s |\n", key, own, value, doc.text))
	}
	idle := slices.DeleteFunc(java, func(key string) bool {
		return slices.Contains(keys, key) || strings.HasPrefix(key, "jRaft") && strings.Contains(above, "`"+key+"`")
	})
	return keySection{rows, idle}
}

// proxySection has only the ignored keys of rmq-proxy.json. proxy.md describes the others.
func proxySection() string {
	own := optionKeys("proxy")
	idle := slices.DeleteFunc(rocketmq.Keys("proxy"), func(key string) bool { return slices.Contains(own, key) || rocketmq.ProxyReads(key) })
	return "\n## Proxy keys\n\n[proxy.md](proxy.md#settings) has the keys that take effect.\n" + ignoredKeys(idle)
}

// ignoredKeys lists keys by their class. Behaviour keys with one consequence share a row.
func ignoredKeys(keys []string) string {
	var tuning, consequences []string
	rows := map[string][]string{}
	for _, key := range keys {
		b, changesBehaviour := rocketmq.BehaviourOf(key)
		if !changesBehaviour {
			tuning = append(tuning, key)
			continue
		}
		if rows[b.Instead] == nil {
			consequences = append(consequences, b.Instead)
		}
		setting := "`" + key + "`"
		if len(b.Defaults) == 1 && b.Defaults[0] != "" && len(b.Defaults[0]) < 24 {
			setting += " (" + b.Defaults[0] + ")"
		}
		rows[b.Instead] = append(rows[b.Instead], setting)
	}
	out := fmt.Sprintf("\n<details><summary>%d ignored keys of the class behaviour</summary>\n\n", len(keys)-len(tuning))
	out += "| key (RocketMQ's default) | whatever its value |\n|---|---|\n"
	for _, instead := range consequences {
		out += fmt.Sprintf("| %s | %s |\n", strings.Join(rows[instead], ", "), instead)
	}
	out += fmt.Sprintf("\n</details>\n\n<details><summary>%d ignored keys of the class tuning</summary>\n\n", len(tuning))
	for line := range slices.Chunk(tuning, 5) {
		out += strings.Join(line, " ") + "\n"
	}
	return out + "\n</details>\n"
}

type keyDoc struct{ text, unit string }

// keyDocs collects the comments of struct fields with a key tag.
func keyDocs(t *testing.T, patterns ...string) map[string]keyDoc {
	docs := map[string]keyDoc{}
	for _, pattern := range patterns {
		paths, _ := filepath.Glob(pattern) // without files, keys are reported as undescribed
		for _, path := range paths {
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			for n := range ast.Preorder(file) {
				if s, ok := n.(*ast.StructType); ok {
					describeFields(s.Fields.List, docs)
				}
			}
		}
	}
	return docs
}

func tagOf(f *ast.Field, name string) string {
	if f.Tag == nil {
		return ""
	}
	return reflect.StructTag(strings.Trim(f.Tag.Value, "`")).Get(name)
}

var (
	goName   = regexp.MustCompile(`\b[A-Z]\w+`)
	citation = regexp.MustCompile(` \((rule |wire contracts )?[PM]?[\d.]+[a-z]?\)`)
)

// describeFields spells field names as keys. A field without a comment shares the one above.
func describeFields(fields []*ast.Field, docs map[string]keyDoc) {
	fields = slices.DeleteFunc(slices.Clone(fields), func(f *ast.Field) bool { return tagOf(f, "key") == "" })
	keys, comment := map[string]string{}, ""
	for _, f := range fields {
		keys[f.Names[0].Name] = "`" + tagOf(f, "key") + "`"
	}
	for _, f := range fields {
		comment = cmp.Or(f.Comment.Text(), f.Doc.Text(), comment)
		text := citation.ReplaceAllString(strings.Join(strings.Fields(comment), " "), "")
		if name := f.Names[0].Name; !strings.HasPrefix(text, name+" and ") {
			text = regexp.MustCompile(`^`+name+`:? (is |are )?`).ReplaceAllString(text, "")
		}
		doc := keyDoc{text: goName.ReplaceAllStringFunc(text, func(name string) string { return cmp.Or(keys[name], name) })}
		if sel, ok := f.Type.(*ast.SelectorExpr); ok && sel.Sel.Name == "Duration" {
			doc.unit = " " + cmp.Or(tagOf(f, "unit"), "ms")
		}
		docs[tagOf(f, "key")] = doc
	}
}

package web

import (
	"bytes"
	"html/template"
	"sync"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"

	"lockstep/docs"
	"lockstep/internal/invariant"
	"lockstep/internal/page"
)

const manualFrame = `{{define "title"}}Lockstep manual{{end}}
{{define "policy"}}; img-src data:{{end}}
{{define "head"}}<link rel="icon" href="data:,"><style>
main h1 { margin-top: 20px } h3 { font-size: 17px } :target { background: var(--panel); outline: 6px solid var(--panel) }
pre, table { display: block; overflow-x: auto } pre { background: var(--panel); padding: 8px }
</style>{{end}}
{{define "body"}}<p><a href="../">Status page</a></p><main>{{.}}</main>{{end}}`

// manual returns a function for each page of the manual that renders it, by file name. The
// pages link to each other by those names, and findings link to the runbook.
func manual() map[string]func() []byte {
	files, err := docs.Pages.ReadDir(".")
	invariant.That(err == nil, "list the embedded manual: %v", err)
	pages := map[string]func() []byte{}
	for _, f := range files {
		pages[f.Name()] = sync.OnceValue(func() []byte { return renderManual(f.Name()) })
	}
	return pages
}

func renderManual(name string) []byte {
	var body, whole bytes.Buffer
	text, err := docs.Pages.ReadFile(name)
	if err == nil {
		err = goldmark.New(goldmark.WithExtensions(extension.Table), goldmark.WithParserOptions(parser.WithAutoHeadingID())).Convert(text, &body)
	}
	if err == nil {
		err = page.New(manualFrame).Execute(&whole, template.HTML(body.String())) // goldmark has dropped any raw HTML
	}
	invariant.That(err == nil, "render the embedded page %s: %v", name, err)
	return whole.Bytes()
}

// Package page writes self-contained HTML reports: one shared frame and style sheet, inline
// SVG charts, and a content security policy that forbids every network request.
package page

import (
	_ "embed"
	"html/template"
)

//go:embed page.html
var frame string

// New returns the template of a page. content defines "title" and "body", and may call
// "chart" with a Chart. It may add to the "head" and the "policy". New panics if content does not parse.
func New(content string) *template.Template {
	return template.Must(template.Must(template.New("page").Parse(frame)).Parse(content))
}

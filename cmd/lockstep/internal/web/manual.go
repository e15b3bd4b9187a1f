package web

import (
	"bytes"
	"embed"
	"html/template"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strings"
	"sync"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"

	"lockstep/docs"
	"lockstep/internal/invariant"
	"lockstep/internal/page"
)

const manualFrame = `{{define "title"}}Lockstep manual{{end}}
{{define "policy"}}; img-src 'self' data:{{end}}
{{define "head"}}<link rel="icon" href="data:,"><style>
main h1 { margin-top: 20px } h3 { font-size: 17px } :target { background: var(--panel); outline: 6px solid var(--panel) }
img { max-width: 100% } pre, table { display: block; overflow-x: auto } pre { background: var(--panel); padding: 8px }
</style>{{end}}
{{define "body"}}<p><a href="{{.Root}}">Status page</a> · <a href="{{.Root}}docs/README.md">Manual</a></p><main>{{.Body}}</main>{{end}}`

// manualPage fills manualFrame.
type manualPage struct {
	Root string // the relative path to the status page
	Body template.HTML
}

// manualFile is a page or a picture of the manual.
type manualFile struct {
	contentType string
	body        func() []byte
}

// manual returns the manual's files by name. The pages link to each other by those names, and
// findings link to the runbook.
func manual() map[string]manualFile {
	files := map[string]manualFile{}
	for _, name := range listed(docs.Pages) {
		files[name] = manualFile{"text/html", sync.OnceValue(func() []byte { return renderManual(name) })}
	}
	for _, name := range listed(docs.Pictures) {
		picture, err := docs.Pictures.ReadFile(name)
		invariant.That(err == nil, "read the embedded picture %s: %v", name, err)
		files[name] = manualFile{mime.TypeByExtension(path.Ext(name)), func() []byte { return picture }}
	}
	return files
}

// redirectTo keeps the location relative, so that it also works below a reverse proxy's prefix.
func redirectTo(name string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", name)
		w.WriteHeader(http.StatusFound)
	}
}

// listed returns the paths of all files, also those in subfolders.
func listed(folder embed.FS) (files []string) {
	err := fs.WalkDir(folder, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files = append(files, name)
		}
		return err
	})
	invariant.That(err == nil, "list the embedded manual: %v", err)
	return files
}

func renderManual(name string) []byte {
	var body, whole bytes.Buffer
	text, err := docs.Pages.ReadFile(name)
	if err == nil {
		err = goldmark.New(goldmark.WithExtensions(extension.Table), goldmark.WithParserOptions(parser.WithAutoHeadingID())).Convert(text, &body)
	}
	if err == nil {
		err = page.New(manualFrame).Execute(&whole, manualPage{
			Root: strings.Repeat("../", 1+strings.Count(name, "/")),
			Body: template.HTML(body.String()), // goldmark has dropped any raw HTML
		})
	}
	invariant.That(err == nil, "render the embedded page %s: %v", name, err)
	return whole.Bytes()
}

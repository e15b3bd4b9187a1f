package main

import (
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"text/template"

	"lockstep/chaos/interop/driver"
)

//go:embed page.md.tmpl
var pageTemplate string

// table is the results of one client on one path, with a row for each series and a column for each role.
type table struct {
	Client driver.Client
	Path   path
	Rows   [][]string
}

func writePage(file string, names []string, results []result) error {
	page := struct {
		Cells      int
		Events     [][2]string
		Tables     []table
		Exceptions []exception
	}{Cells: len(results), Exceptions: exceptions}
	for _, e := range events {
		page.Events = append(page.Events, [2]string{e.name, e.text})
	}
	for _, client := range driver.Clients {
		for _, path := range pathsOf(client) {
			own := slices.DeleteFunc(slices.Clone(results), func(r result) bool { return r.Client != client || r.Path != path })
			page.Tables = append(page.Tables, table{client, path, rows(names, own)})
		}
	}
	var text bytes.Buffer
	err := template.Must(template.New("page").Funcs(template.FuncMap{"join": strings.Join}).Parse(pageTemplate)).Execute(&text, page)
	return errors.Join(err, os.WriteFile(file, text.Bytes(), 0o600))
}

func rows(names []string, results []result) [][]string {
	header, rule := []string{"Events"}, []string{"---"}
	for _, r := range roles {
		if !slices.Contains(header, r.name) && slices.ContainsFunc(results, func(of result) bool { return of.Role == r.name }) {
			header, rule = append(header, r.name), append(rule, "--:")
		}
	}
	all := [][]string{header, rule}
	for _, name := range names {
		row := []string{name}
		for _, role := range header[1:] {
			row = append(row, entry(slices.DeleteFunc(slices.Clone(results), func(r result) bool { return r.Events != name || r.Role != role })))
		}
		if strings.Join(row[1:], "") != "" {
			all = append(all, row)
		}
	}
	return all
}

// entry shows the worst of a role's cells, which differ in their filters.
func entry(results []result) string {
	var pause float64
	var repeats int
	var causes []string
	for _, r := range results {
		pause, repeats = max(pause, r.PauseSeconds), max(repeats, r.Repeats)
		for _, f := range r.Findings {
			cause := f.Name
			if k := lookUp(r, f); k != nil {
				cause = k.Name
			}
			causes = append(causes, cause)
		}
	}
	switch {
	case len(results) == 0:
		return ""
	case len(causes) > 0:
		return "**" + strings.Join(slices.Compact(slices.Sorted(slices.Values(causes))), ", ") + "**"
	case repeats > 0:
		return fmt.Sprintf("%.0f +%d", pause, repeats)
	}
	return fmt.Sprintf("%.0f", pause)
}

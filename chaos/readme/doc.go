// Package readme runs the README's commands in order and compares the output that it shows:
//
//	go test -tags readme ./chaos/readme
//
// With -update at the end it rewrites the figures in both READMEs instead.
package readme

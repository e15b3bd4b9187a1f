// Package produce answers sends and send-backs.
package produce

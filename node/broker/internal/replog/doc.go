// Package replog declares what request handlers may ask of the replicated log.
package replog

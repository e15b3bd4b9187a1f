// Package role says what a broker is at present. The authority changes it; others read it.
package role

// Package routes registers a broker with the name servers.
package routes

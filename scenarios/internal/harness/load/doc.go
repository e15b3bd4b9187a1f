// Package load is the clients of a run: producers, consumers, and a postman that sends raw requests.
package load

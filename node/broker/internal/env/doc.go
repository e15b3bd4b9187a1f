// Package env is how a broker's parts reach their host: time, effects and sessions.
package env

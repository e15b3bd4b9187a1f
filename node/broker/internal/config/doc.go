// Package config holds the broker's options, their defaults and their limits.
package config

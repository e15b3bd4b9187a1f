// Package ack decides whether a record may be acknowledged, as a pure function.
package ack

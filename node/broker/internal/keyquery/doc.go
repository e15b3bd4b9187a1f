// Package keyquery keeps the store's key index up with the log and answers queries by key.
// It says that a message does not exist only when a master has searched its whole log.
package keyquery

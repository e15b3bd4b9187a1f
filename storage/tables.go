package storage

import "lockstep/storage/internal/tables"

// ConfigFile is one JSON table of a Java broker.
type ConfigFile = tables.ConfigFile

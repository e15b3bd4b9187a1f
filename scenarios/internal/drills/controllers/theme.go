// Package controllers holds the drills about the controllers' quorum and their stores.
package controllers

import "lockstep/scenarios/internal/harness"

const theme harness.Theme = "controllers"

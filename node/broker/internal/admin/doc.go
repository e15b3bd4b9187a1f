// Package admin answers the requests of admin tools: topics, groups, statistics, settings.
package admin

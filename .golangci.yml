# "make lint" applies this to the files that are new since the first release, and govet to all.
version: "2"
run:
  build-tags: [chart, compose, daemons, explore, monitoring, readme, release, shell]
  allow-parallel-runners: true
linters:
  default: standard # errcheck, govet, ineffassign, staticcheck, unused
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
  uniq-by-line: false # an exempt finding must not hide one of govet

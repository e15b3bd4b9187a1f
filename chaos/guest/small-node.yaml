# Values with which the chart fits the guest.
namesrv: {config: {waitSecondsForService: 1}, resources: {requests: {cpu: 10m, memory: 64Mi}}}
controller: {resources: {requests: {cpu: 10m, memory: 64Mi}}}
broker: {config: {mappedFileSizeCommitLog: 8388608}, resources: {requests: {cpu: 10m, memory: 64Mi}}}
proxy: {resources: {requests: {cpu: 10m, memory: 64Mi}}}

# CGO_ENABLED=0 GOOS=linux go build -o bin/drill ./cmd/drill
# docker build -f deploy/sweep/Dockerfile -t lockstep-drill:dev bin
FROM busybox:1.37
COPY drill /usr/local/bin/drill
USER 65534:65534
ENTRYPOINT ["drill"]

# From the repository's root: docker build -f deploy/Dockerfile -t lockstep:dev .
FROM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN make install PREFIX=/image/usr && mkdir /state

# BusyBox provides wget for health checks.
FROM busybox:1.37
COPY --from=build /image/usr/bin/ /usr/bin/
COPY --from=build --chown=65532:65532 /state /var/lib/lockstep
ENV HOME=/var/lib/lockstep
USER 65532:65532
ENTRYPOINT ["lockstep"]
CMD ["--help"]

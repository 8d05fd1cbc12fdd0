# The image of coordinators and workers: docker build -f deploy/Dockerfile -t drey:1 .
# That of workers with a GPU: docker build -f deploy/Dockerfile --target accelerator -t drey:1-cuda .
FROM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go run -trimpath ./deploy/release build -reproducible /out

# With XLA's plugin, which needs a libc. --build-arg PLATFORM=tpu is for TPUs.
FROM debian:stable-slim AS accelerator
ARG PLATFORM=cuda
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates && rm -rf /var/lib/apt/lists/*
COPY --from=build /out/ /
ENV HOME=/opt/drey
# GKE mounts the NVIDIA driver here, and does not run ldconfig.
ENV LD_LIBRARY_PATH=/usr/local/nvidia/lib64
RUN /drey xla install $PLATFORM --yes && chmod -R a+rX $HOME
USER 65532:65532
ENTRYPOINT ["/drey"]

# Without a libc. The root certificates are for object storage.
FROM scratch
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/cert.pem
COPY --from=build /out/ /
USER 65532:65532
ENTRYPOINT ["/drey"]

# docker build -f utils/package/container/Dockerfile -t torc .
FROM debian:12-slim AS build
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY utils/package/container/toolchain /tmp/
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates && /tmp/toolchain
WORKDIR /torc
COPY . .
RUN utils/package/build

FROM debian:12-slim
# A user with a number that volumes and Kubernetes can name.
RUN groupadd --system --gid 637 torc && \
    useradd --system --uid 637 --gid 637 --home-dir /var/lib/torc --no-create-home torc
COPY --from=build /torc/build/package/torc_*.deb /tmp/
# Python is for torc-admin and torc-pod.
RUN apt-get update && \
    apt-get install -y --no-install-recommends /tmp/torc_*.deb python3 && \
    rm -rf /tmp/torc_*.deb /var/lib/apt/lists/*
# The package lets only torc read its configuration, but a pod may run as any user.
RUN chmod 755 /etc/torc && chmod 644 /etc/torc/torc.conf
USER 637:637
WORKDIR /var/lib/torc
VOLUME /var/lib/torc
EXPOSE 6379
COPY utils/package/container/healthy /usr/bin/torc-healthy
COPY utils/package/container/pod /usr/bin/torc-pod
HEALTHCHECK --interval=10s --timeout=3s --start-period=60s CMD ["torc-healthy"]
# The server is the container's first process: it takes SIGTERM itself, saves and ends.
ENTRYPOINT ["torc-server", "/etc/torc/torc.conf", "--logfile", "", "--bind", "*", "-::*"]

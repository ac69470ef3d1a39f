# Builds the image of a commit, in a git clone: `docker build -f packaging/container/Dockerfile -t chronos:0.10.0 .`
FROM debian:bookworm-slim AS build
WORKDIR /src
COPY --from=mambaorg/micromamba:2.9.0 /bin/micromamba /usr/local/bin/
COPY packaging/install-toolchain.sh packaging/install-dependencies.sh packaging/apt-without-services.sh packaging/unpack.sh packaging/dependencies.txt packaging/
RUN sh packaging/install-dependencies.sh package && sh packaging/install-toolchain.sh gcc cmake
COPY . .
RUN PACKAGES=/packages packaging/build.sh deb

FROM debian:bookworm-slim
# COPY and not a mount: with a mount, podman 4.3 reused its cache although the packages had changed.
COPY --from=build /packages/chronos_*.deb /packages/chronos-common_*.deb /packages/chronosctl_*.deb /packages/chronos-executor-container_*.deb /packages/chronos-executor-kubernetes_*.deb /packages/
# The user comes before the package, so that it has this number. PID 1 is tini, because the daemon does not collect the background processes
# that jobs leave behind; they would stay as zombies. The package makes a token, which is deleted here: all containers would share it.
# wget is for the labels `job-local` of ofelia, whose image has it.
RUN groupadd --gid 10001 chronos \
    && useradd --uid 10001 --gid 10001 --home-dir /var/lib/chronos --no-create-home --shell /usr/sbin/nologin chronos \
    && apt-get update -q \
    && apt-get install -q -y --no-install-recommends ca-certificates systemd-standalone-sysusers tini wget \
        /packages/chronos_*.deb /packages/chronos-common_*.deb /packages/chronosctl_*.deb /packages/chronos-executor-container_*.deb /packages/chronos-executor-kubernetes_*.deb \
    && apt-get clean && rm -rf /packages /var/lib/apt/lists/* \
    && rm -f /etc/chronos/admin.token /etc/chronos/tokens /etc/chronos/installation.yaml /etc/chronos/service.env \
    && install -d -m 0750 -o 10001 -g 10001 /var/lib/chronos
COPY packaging/container/chronos.yaml /etc/chronos/chronos.yaml

# As a number, so that Kubernetes can see that it is not root.
USER 10001:10001
WORKDIR /var/lib/chronos
VOLUME /var/lib/chronos
# The API; links between nodes; agents.
EXPOSE 8080 7000 7100
STOPSIGNAL SIGTERM
# The image has no curl, so bash sends the request. The start can take long, because the node reads and checks all its data. With HTTPS the node answers 400.
HEALTHCHECK --interval=10s --timeout=3s --start-period=10m CMD ["/bin/bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/8080 && printf 'GET /live HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n' >&3 && read -r answer <&3 && [[ $answer == *' 200 '* || $answer == *' 400 '* ]]"]
ENTRYPOINT ["/usr/bin/tini", "--", "/usr/bin/chronos", "--config", "/etc/chronos/chronos.yaml"]

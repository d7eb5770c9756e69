# From the root of the checkout: docker build -f deploy/Dockerfile -t synod .
FROM rust:1.100-bookworm AS build
WORKDIR /source
COPY . .
RUN cargo build --locked --release --package synod-cli --no-default-features --features raft,nodes

FROM debian:bookworm-slim
COPY --from=build /source/target/release/synod /usr/local/bin/synod
# A new volume takes over the owner of the folder that it is mounted on.
RUN install -d -o 1000 -g 1000 /data /certs /etc/synod /for/n1 /for/n2 /for/n3 /for/client
USER 1000:1000
WORKDIR /etc/synod
ENTRYPOINT ["synod"]

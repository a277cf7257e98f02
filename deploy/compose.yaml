# A cluster of three nodes in containers on one machine:
#
#   docker compose -f deploy/compose.yaml up --build --detach
#   docker compose -f deploy/compose.yaml exec keva1 keva cluster status
name: keva

x-node: &node
  # keva1 builds this image, and all nodes run it. No registry has it.
  image: keva
  pull_policy: never
  environment:
    # Three nodes form the cluster together. Later, this setting has no effect.
    KEVA__MEMBERSHIP__BOOTSTRAP_EXPECT: "3"
    # The network below. Requests to the published ports come from its gateway.
    KEVA__SECURITY__ALLOW: 172.30.37.0/24
  # Without a limit, each node would plan with all memory of the machine.
  mem_limit: 2g
  # A node writes only to its volume. Some commands, such as 'keva import' from a pipe, also need temporary files.
  read_only: true
  tmpfs: [/tmp]
  restart: unless-stopped
  # A node needs up to 10 s to pass leadership on and to finish its requests.
  stop_grace_period: 30s
  ulimits:
    nofile: 65536

services:
  keva1:
    <<: *node
    build:
      context: ..
      dockerfile: deploy/Containerfile
    hostname: keva1
    command: [start, --node-identity, keva1, --keva-address, "keva1:3700", --user-address, "keva1:3800", --join, "keva1:3700,keva2:3700,keva3:3700"]
    ports: ["127.0.0.1:3800:3800"]
    volumes: ["keva1:/data"]

  keva2:
    <<: *node
    hostname: keva2
    command: [start, --node-identity, keva2, --keva-address, "keva2:3700", --user-address, "keva2:3800", --join, "keva1:3700,keva2:3700,keva3:3700"]
    ports: ["127.0.0.1:3801:3800"]
    volumes: ["keva2:/data"]

  keva3:
    <<: *node
    hostname: keva3
    command: [start, --node-identity, keva3, --keva-address, "keva3:3700", --user-address, "keva3:3800", --join, "keva1:3700,keva2:3700,keva3:3700"]
    ports: ["127.0.0.1:3802:3800"]
    volumes: ["keva3:/data"]

networks:
  default:
    ipam:
      config: [{ subnet: 172.30.37.0/24 }]

volumes:
  keva1:
  keva2:
  keva3:

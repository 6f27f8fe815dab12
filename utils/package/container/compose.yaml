# A cluster of three nodes on one machine. Keep the two variables: each later `docker compose` needs them.
#
#   export TORC_PASSWORD=$(openssl rand -hex 32) TORC_CLUSTER_SECRET=$(openssl rand -hex 32)
#   docker compose up --wait
#   redis-cli -p 8001 -a "$TORC_PASSWORD"
#
# On ports 8001 to 8003 of this machine each node is one Redis with all the data. Cluster clients are redirected to the
# services' names, so they have to run in this network, and begin at torc-1:6379.
name: torc

x-node: &node
  image: torc:0.2.0
  pull_policy: never # build it with the Dockerfile beside this file
  command:
    - --cluster-enabled
    - "yes"
    - --cluster-nodes
    - torc-1:6379,torc-2:6379,torc-3:6379
    - --cluster-secret
    - ${TORC_CLUSTER_SECRET:?set it to a long random text that only the nodes know}
    - --requirepass
    - ${TORC_PASSWORD:?set it to the password for clients}
    - --standalone-port
    - "6380"
    - --http-port
    - "8080"
    - --maxmemory
    - 60%
  mem_limit: 1g
  read_only: true
  cap_drop: [ALL]
  restart: unless-stopped
  stop_grace_period: 2m
  healthcheck:
    test: [CMD, python3, -c, "import urllib.request as r; r.build_opener(r.ProxyHandler({})).open('http://127.0.0.1:8080/readyz')"]
    interval: 5s
    start_period: 5m

services:
  torc-1:
    <<: *node
    ports: ["127.0.0.1:8001:6380"]
    volumes: ["torc-1:/var/lib/torc"]
  torc-2:
    <<: *node
    ports: ["127.0.0.1:8002:6380"]
    volumes: ["torc-2:/var/lib/torc"]
  torc-3:
    <<: *node
    ports: ["127.0.0.1:8003:6380"]
    volumes: ["torc-3:/var/lib/torc"]

volumes:
  torc-1:
  torc-2:
  torc-3:

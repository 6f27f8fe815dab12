apiVersion: v2
name: torc
description: An in-memory cache that speaks the Redis protocol, as a single server, a cache or a durable cluster
type: application
version: 0.2.0
appVersion: 0.2.0
kubeVersion: ">=1.28.0-0"
keywords: [redis, cache]

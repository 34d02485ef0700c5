# The edge replaces Traefik, because it cannot count requests that Traefik decrypts.
services:
  django:
    mem_limit: 160m
    cpuset: '0'
    cpu_shares: 100
    environment: {PAGE_SIZE: '${PAGE_SIZE:-20}'}
    volumes: ['./urls.py:/app/urls.py:ro']
    expose: [5000]
    x-dcos: {domain: shop.example.com}
  celeryworker:
    environment: {MAIL_FROM: '${MAIL_FROM:-notes}'}
  traefik:
    profiles: [unused]

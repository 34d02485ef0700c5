# SPDX-License-Identifier: Apache-2.0
# What the weather lays over the tutorial's shop.
services:
  web:
    environment:
      VERSION: ${VERSION:-1}
    deploy:
      replicas: ${REPLICAS}
  chat:
    image: python:3.13-slim
    command: python3 /chat/chat.py
    volumes: [./chat:/chat:ro]
    expose: [8000]
    labels:
      - traefik.http.routers.chat.rule=Host(`shop.example.com`) && PathPrefix(`/chat`)
    restart: unless-stopped
    deploy:
      replicas: ${REPLICAS}

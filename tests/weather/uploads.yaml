# SPDX-License-Identifier: Apache-2.0
# The protected shop also keeps files.
services:
  uploads:
    image: python:3.13-slim
    command: python3 /app/uploads.py
    volumes: [./uploads:/app:ro, uploads:/uploads]
    expose: [8000]
    labels:
      - traefik.http.routers.uploads.rule=Host(`shop.example.com`) && PathPrefix(`/uploads`)
    restart: unless-stopped
    deploy:
      resources:
        reservations: { memory: 256m }
volumes:
  uploads:

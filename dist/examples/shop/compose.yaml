# SPDX-License-Identifier: Apache-2.0
name: shop

x-app: &app
  image: python:3.13-slim
  working_dir: /app
  volumes:
    - ./app:/app:ro
    - ./settings.json:/etc/shop/settings.json:ro
  environment:
    VERSION: 1
    PGHOST: db
    PGPASSWORD: ${PGPASSWORD:?put it into .env}
  restart: unless-stopped
  depends_on:
    migrate:
      condition: service_completed_successfully

services:
  web:
    <<: *app
    command: python3 web.py
    expose: [8000]
    x-dcos: ${DOMAIN:?put the host name into .env}
    healthcheck:
      test: python3 -c "import socket; socket.create_connection(('127.0.0.1', 8000))"
      interval: 10s
    stop_grace_period: 60s
    deploy:
      replicas: 1
      resources:
        reservations: { cpus: 0.1, memory: 96m }

  worker:
    <<: *app
    command: python3 manage.py work

  migrate:
    <<: *app
    command: python3 manage.py migrate
    restart: no
    depends_on:
      db:
        condition: service_healthy

  db:
    image: postgres:17.11-bookworm
    environment:
      POSTGRES_USER: postgres
      POSTGRES_DB: postgres
      POSTGRES_PASSWORD: ${PGPASSWORD}
      PGDATA: /var/lib/postgresql/data/shop
    volumes:
      - data:/var/lib/postgresql/data
    healthcheck:
      test: pg_isready -h 127.0.0.1 -U postgres
    stop_grace_period: 60s
    deploy:
      resources:
        reservations: { cpus: 0.5, memory: 256m }
    restart: unless-stopped

volumes:
  data:

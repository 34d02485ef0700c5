services:
  django:
    build: .
    image: notes_production_django
  celeryworker:
    build: .
    image: notes_production_celeryworker
  postgres:
    build: postgres
    image: notes_production_postgres
  traefik:
    build: traefik
    image: notes_production_traefik
    volumes: !override
      - certificates:/acme

# Traefik's file knows only production's name, and a sealed Traefik reaches no authority. The edge serves the clone instead.
services:
  traefik:
    x-dcos: !reset
  django:
    x-dcos: shop.example.com:5000
    environment: {DJANGO_ALLOWED_HOSTS: staging.example.com}

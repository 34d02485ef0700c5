services:
  traefik:
    image: caddy:1
    volumes: !override
      - ./Caddyfile:/etc/caddy/Caddyfile
      - ./traefik/pebble.pem:/etc/pebble.pem:ro
      - certificates:/data

FROM traefik:1
COPY traefik.yml pebble.pem /etc/traefik/

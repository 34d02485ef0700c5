x-dcos:
  edge: {ACCESS_LOG: true}
x-app: &app
  image: frameworks:1
  init: true
  restart: unless-stopped
  expose: [8000]
  volumes: ["./app:/app:ro"]
services:
  nginx: {<<: *app, command: nginx -c /app/nginx.conf, x-dcos: shop.example.com}
  express: {<<: *app, command: node /app/express.js, environment: {NODE_PATH: /usr/share/nodejs}, x-dcos: shop.example.com/express}
  rack: {<<: *app, command: puma -p 8000 /app/config.ru, x-dcos: shop.example.com/rack}
  beside:
    <<: *app
    command: node /app/plain.js
    environment: {VERSION: "${BESIDE:-one}"}
    x-dcos: shop.example.com/beside
  alone:
    <<: *app
    command: node /app/plain.js
    environment: {VERSION: "${ALONE:-one}", START_SECONDS: 5}
    volumes: ["./app:/app:ro", "data:/data"]
    x-dcos: shop.example.com/alone
volumes:
  data:

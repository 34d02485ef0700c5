services:
  ghost:
    image: ghost:1
    restart: always
    expose:
      - "2368"
    environment:
      TZ: ${TZ}
      url: https://${DOMAIN:?}
      database__client: mysql
      database__connection__host: db
      database__connection__user: ghost
      database__connection__password: ${DATABASE_PASSWORD:?}
      database__connection__database: ghost
      security__staffDeviceVerification: "false"
    volumes:
      - ${UPLOAD_LOCATION:-./data/ghost}:/var/lib/ghost/content
    depends_on:
      db:
        condition: service_healthy
  db:
    image: mysql:1
    restart: always
    expose:
      - "3306"
    environment:
      MYSQL_ROOT_PASSWORD: ${DATABASE_ROOT_PASSWORD:?}
      MYSQL_USER: ghost
      MYSQL_PASSWORD: ${DATABASE_PASSWORD:?}
      MYSQL_DATABASE: ghost
    volumes:
      - ${MYSQL_DATA_LOCATION:-./data/mysql}:/var/lib/mysql
    healthcheck:
      test: mysqladmin ping -p$$MYSQL_ROOT_PASSWORD -h 127.0.0.1
      interval: 1s
      start_period: 30s
      start_interval: 10s
      retries: 120

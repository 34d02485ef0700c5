services:
  mediawiki:
    image: mediawiki:1
    restart: always
    ports:
      - 8080:80
    links:
      - database
    environment:
      TZ: ${TZ}
    volumes:
      - images:/var/www/html/images
      # - ./LocalSettings.php:/var/www/html/LocalSettings.php
  database:
    image: mariadb:1
    restart: always
    environment:
      MYSQL_ROOT_PASSWORD: root-secret
      MYSQL_DATABASE: wiki
      MYSQL_USER: wiki
      MYSQL_PASSWORD: secret
    volumes:
      - db:/var/lib/mysql
volumes:
  images:
  db:

services:
  parse:
    image: parse-server:1
    restart: unless-stopped
    ports:
      - 1337:1337
    environment:
      TZ: ${TZ}
      PARSE_SERVER_APPLICATION_ID: notes
      PARSE_SERVER_MASTER_KEY: master-secret
      PARSE_SERVER_DATABASE_URI: mongodb://root:secret@db/notes?authSource=admin
      PARSE_SERVER_ALLOW_CLIENT_CLASS_CREATION: "true"
      PARSE_SERVER_TRUST_PROXY: "true"
    depends_on:
      - db
  db:
    image: mongo:1
    restart: unless-stopped
    environment:
      MONGO_INITDB_ROOT_USERNAME: root
      MONGO_INITDB_ROOT_PASSWORD: secret
    volumes:
      - documents:/data/db
volumes:
  documents:

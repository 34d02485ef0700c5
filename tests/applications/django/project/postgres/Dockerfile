FROM postgres:1
RUN install -d -o 999 /backups

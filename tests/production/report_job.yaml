# SPDX-License-Identifier: Apache-2.0
id: shop.report
schedules:
  - { id: nightly, cron: 30 2 * * * }
run:
  cmd: >
    export $DOT_ENV;
    psql -h db -U postgres -c "SELECT count(*) FROM orders WHERE shipped > now() - interval '1 day'"
  docker: { image: postgres:17.11-bookworm }
  networks:
    - { mode: container, name: /shop/default }
  secrets:
    env: { source: shop/env }
  env:
    DOT_ENV: { secret: env }
  cpus: 0.1
  mem: 64
  disk: 0

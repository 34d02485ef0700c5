#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Compose on installed machines: a site from Traefik's labels.
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh

test_traefik_labels_give_a_site_with_a_certificate() {
	rent s1
	site_points_to s1
	on s1 dcos-node install server --acme-contact you@example.com "${OWN_SERVICES[@]}"
	on s1 dcos compose -p site -f - up -d <<'END'
services:
  web:
    image: python:3.13-slim
    command: python3 -m http.server -d /etc
    labels:
      - traefik.http.routers.web.rule=Host(`shop.example.com`) && PathPrefix(`/files`)
      - traefik.http.routers.web.tls.certresolver=letsencrypt
      - traefik.http.routers.web.middlewares=strip,mark
      - traefik.http.routers.admin.rule=Host(`shop.example.com`) && PathPrefix(`/admin`)
      - traefik.http.routers.admin.middlewares=office
      - traefik.http.services.web.loadbalancer.server.port=8000
      - traefik.http.middlewares.strip.stripprefix.prefixes=/files
      - traefik.http.middlewares.mark.headers.customresponseheaders.X-Shop=open
      - traefik.http.middlewares.office.ipallowlist.sourcerange=192.0.2.0/24
END
	eventually 10 shop /files/hosts | grep localhost
	curl -sSiL --cacert "$WORK/authority.pem" "http://$SITE/files/hosts" >"$WORK/answers"
	grep -i "^location: https://$SITE/files/hosts" "$WORK/answers"
	grep -i '^x-shop: open' "$WORK/answers"
	not shop /admin 2>&1 | grep 403
}

test_case 'the outside world' 'start_internet; start_mirror'
run_tests
outside_end

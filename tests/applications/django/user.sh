# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2034
# Django, Celery, Redis and PostgreSQL behind their own Traefik, in the shape of cookiecutter-django: no `restart`,
# no health check, and a second volume for dumps.
IMAGES='django postgres redis traefik' SERVICE=django DATABASE=postgres
OWN_STAGES='caddy build'
CLONE_FLAGS=(--override staging.yaml)

post() { browse "$1" -e "https://$SITE/" -H "X-CSRFToken: $(awk '$6 == "csrftoken" { print $7 }' "$WORK/cookies")" "${@:2}"; }
log_in() { browse /admin/login/ -o /dev/null && post /admin/login/ -o /dev/null -d username=admin -d password=secret; }

# The user adds the line that `up` advises.
app_start() {
	local advice
	type_in cp ../pebble.pem traefik
	advice=$(dcos compose up --dry-run --domain "traefik=$SITE" 2>&1 | grep -oP "write '\Kx-dcos[^']*")
	type_in sed -i "/^  traefik:/a\\    $advice" compose.yaml
	dcos compose up -d
}

app_set_up() {
	dcos compose run --rm -T django python3 -m django migrate
	dcos compose run --rm -T -e DJANGO_SUPERUSER_PASSWORD=secret django \
		python3 -m django createsuperuser --noinput --username admin --email admin@example.com
}

app_write() {
	log_in
	post /notes -F "file=$1;filename=$1" | grep -x stored
}

app_read() { log_in && browse /notes; }
app_dump() { dcos compose exec -T postgres sh -c 'pg_dump -U notes >/backups/dump && cat /backups/dump'; }

# The edge passes TLS through, and `browse` trusts only the authority. The volume of certificates moves, which needs consent.
stage_caddy() {
	publish caddy
	dcos compose -f compose.yaml -f caddy.yaml up -d --yes
	eventually 30 browse / -I | grep -i '^server: Caddy'
	dcos domain list | grep "the service's own"
}

# From here on, the cluster builds every image but Redis', and Traefik is back.
stage_build() {
	. tests/production/push_step.sh
	use_mirrored_builder
	COMMAND_SECONDS=1200 dcos compose -f compose.yaml -f built.yaml up -d --yes --build --builder cluster
	eventually 30 browse / | grep -x 'Built notes'
}

#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Collectors that people run take what nodes give them: Prometheus finds and scrapes all nodes and tasks by itself, rsyslog and OTLP get their logs.
# shellcheck disable=SC2016
. tests/lib/bench.sh
top=$PEERS/collectors
rsyslog() { LD_LIBRARY_PATH=$top/usr/lib/x86_64-linux-gnu "$top/usr/sbin/rsyslogd" "$@"; }
otlp=$PEERS/otlp                               # two Python packages without what they depend on
fetch_otlp() {
	[ -e "$otlp/opentelemetry" ] || MAMBA_ROOT_PREFIX=$PEERS/.mamba timeout 100 micromamba create -y -q --no-deps -p "$otlp" -c conda-forge \
		--override-channels opentelemetry-proto protobuf
}
if [ -z "${E2E_INSIDE:-}" ]; then
	fetch_otlp >&2 || fetch_otlp >&2 || { echo "skip collectors: conda-forge does not give the messages of OpenTelemetry now"; exit 0; }
	{ peer collectors prometheus rsyslog libestr0 libfastjson4 liblognorm5 && "$top/usr/bin/prometheus" --version && rsyslog -v; } >/dev/null 2>&1 ||
		{ echo "skip collectors: Debian does not give programs that run here"; exit 0; }
fi
. tests/lib/e2e.sh

cat >"$WORK/prometheus.yml" <<'END'
global: { scrape_interval: 1s }
scrape_configs:
  - job_name: dcos
    http_sd_configs: [{ url: "http://192.168.65.90/system/v1/metrics/v0/targets", refresh_interval: 1s }]
END
cat >"$WORK/rsyslog.conf" <<END
module(load="imtcp")
input(type="imtcp" port="5514")
template(name="line" type="string" string="%hostname% %app-name%%msg%\n")
*.* action(type="omfile" file="$WORK/syslog" template="line")
END
# The sum over all series that the query finds; 0 if there are none.
query() { curl -sS -m 5 -G --data-urlencode "query=$1" http://127.0.0.1:9099/api/v1/query | jq -r '[.data.result[].value[1] | tonumber] | add // 0'; }
export -f query

test_case 'a cluster with a task that serves metrics and one that sends them' '
	start_cluster --agents 1
	dcos marathon app add <<<"{\"id\": \"/serves\", \"cpus\": 0.1, \"mem\": 64, \"portDefinitions\": [{\"port\": 0, \"labels\": {\"DCOS_METRICS_FORMAT\": \"prometheus\"}}],
		\"cmd\": \"mkdir w; echo served_total 42 >w/metrics; cd w; exec python3 -m http.server \$PORT0\"}"
	dcos marathon app add <<<"{\"id\": \"/sends\", \"cpus\": 0.1, \"mem\": 32,
		\"cmd\": \"exec bash -c \\\"while :; do echo sent:7\\\\|g >/dev/udp/\$STATSD_UDP_HOST/\$STATSD_UDP_PORT; sleep 1; done\\\"\"}"
'
e2e_cluster=1

"$top/usr/bin/prometheus" --config.file="$WORK/prometheus.yml" --storage.tsdb.path="$WORK/tsdb" --web.listen-address=127.0.0.1:9099 >"$WORK/prometheus.log" 2>&1 &
prometheus=$!
test_case 'Prometheus finds all nodes, and what they and their tasks measure' '
	is() { [ "$(query "$1")" = "$2" ]; }
	eventually 60 is "count(up{dcos_role!=\"\"} == 1)" 3
	eventually 30 is "count(mem_total_bytes{task_id=~\"serves.*\"})" 1
	eventually 30 is "count(procstat_memory_rss{process_name=\"mesos-agent\"} > 1e5)" 2
	eventually 30 is "sent" 7
	eventually 30 is "served_total" 42
'
kill $prometheus
wait $prometheus

LD_LIBRARY_PATH=$top/usr/lib/x86_64-linux-gnu "$top/usr/sbin/rsyslogd" -n -f "$WORK/rsyslog.conf" -i "$WORK/rsyslog.pid" -M "$top/usr/lib/x86_64-linux-gnu/rsyslog" >"$WORK/rsyslog.log" 2>&1 &
rsyslog=$!
test_case 'rsyslog gets each line of a component once' '
	mkdir "$WORK/node"
	echo "from before" >"$WORK/node/agent.log"
	dcos-node log --state-dir "$WORK/node" --ip 127.0.0.1 --node n --http-port 16001 --metrics-port 16002 --router-port 0 --rotate-every=1secs --forward syslog://127.0.0.1:5514 >"$WORK/log.out" 2>&1 &
	log=$!
	trap "kill $log; wait $log" EXIT
	eventually 30 test -s "$WORK/node/log-forward"
	seq -f "2026-01-31T12:00:00.000Z INFO  agent: line %.0f of many" 5000 >>"$WORK/node/agent.log"
	all() { [ "$(grep -oE "line [0-9]+ of many" "$WORK/syslog" | sort -u | wc -l)" = 5000 ]; }
	eventually 60 all
'
kill $rsyslog
wait $rsyslog

PYTHONPATH=$otlp:$(echo "$otlp"/lib/python3*/site-packages) PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION=python \
	python3 tests/lib/collector.py 4318 5515 "$WORK/otlp" >"$WORK/collector.log" 2>&1 &
collector=$!
test_case 'OpenTelemetry reads what is sent as OTLP' '
	PYTHONPATH=$otlp:$(echo "$otlp"/lib/python3*/site-packages) PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION=python \
		python3 -c "import google.protobuf.json_format, opentelemetry.proto.collector.logs.v1.logs_service_pb2"
	mkdir "$WORK/sends"
	echo "from before" >"$WORK/sends/agent.log"
	dcos-node log --state-dir "$WORK/sends" --ip 127.0.0.1 --node n --http-port 16001 --metrics-port 16002 --router-port 0 --forward http://127.0.0.1:4318/v1/logs >"$WORK/sends.out" 2>&1 &
	log=$!
	trap "kill $log; wait $log" EXIT
	eventually 30 test -s "$WORK/sends/log-forward"
	seq -f "2026-01-31T12:00:00.000Z WARN  agent: line %.0f of \"many\"" 500 >>"$WORK/sends/agent.log"
	all() { [ "$(grep -oE "line [0-9]+ of .many" "$WORK/otlp" | sort -u | wc -l)" = 500 ]; }
	eventually 60 all
'
kill $collector

#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
cat >/tmp/nginx.conf <<END
daemon off;
pid /tmp/pid;
error_log stderr;
events {}
http {
	access_log off;
	client_body_temp_path /tmp/body;
	proxy_temp_path /tmp/proxy;
	fastcgi_temp_path /tmp/fastcgi;
	uwsgi_temp_path /tmp/uwsgi;
	scgi_temp_path /tmp/scgi;
	server { listen $PORT0; root /data; dav_methods PUT; }
}
END
exec nginx -c /tmp/nginx.conf

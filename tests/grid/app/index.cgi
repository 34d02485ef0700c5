#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Answers one request, as a CGI program of BusyBox's httpd.
# shellcheck source=tests/grid/app/common.sh
. /app/cgi-bin/common.sh

answer() { # STATUS [HEADER]
	printf 'HTTP/1.0 %s Said\r\n%s\r\nContent-Length: 2\r\n\r\n%s\n' "$1" "${2:-Content-Type: text/plain}" "$VERSION"
	exit
}

page=${PATH_INFO:-/}
case $TROUBLE:$page in
500-behind:/ | 500-behind:/health) ;;
500:* | 500-front:/ | 500-behind:*) answer 500 ;;
hangs:*) exec sleep 200 ;;
esac

case $SERVICE:$page in
login:/) answer 302 'Location: /cgi-bin/index.cgi/login' ;;
401:/ | 404:/) answer "$SERVICE" ;;
*:/poll) sleep 40 ;;
*:/order) take_order "$QUERY_STRING" || answer 500 ;;
*:/health) [ ! -e /tmp/sick ] || take_order check || answer 500 ;;
*) [ ! -e /tmp/sick ] || answer 500 ;;
esac
answer 200

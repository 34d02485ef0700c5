# SPDX-License-Identifier: Apache-2.0
#
# nghttp2 without its programs: HTTP/2's frames, header compression and flow control for net/http/h2.c.

nghttp2_SRC     = lib/*.c
nghttp2_CFLAGS  = -Ilib/includes -DNGHTTP2_STATICLIB -DHAVE_ARPA_INET_H -DHAVE_NETINET_IN_H -DHAVE_CLOCK_GETTIME -DHAVE_DECL_CLOCK_MONOTONIC=1
nghttp2_HEADERS = lib/includes/nghttp2
LICENSES += nghttp2=$(call src,nghttp2)/COPYING

$(call src,nghttp2)/lib/includes/nghttp2/nghttp2ver.h: $(call src,nghttp2)/.unpacked
	$(Q)sed -e 's/@PACKAGE_VERSION@/$(nghttp2_VERSION)/' -e 's/@PACKAGE_VERSION_NUM@/0x014000/' $@.in > $@
$(D)/musl/lib/libnghttp2.a $(D)/san/lib/libnghttp2.a: $(call src,nghttp2)/lib/includes/nghttp2/nghttp2ver.h

PACKAGES_test += nghttp2-client python3-grpcio       # tests/e2e/edge/edge_h2.sh

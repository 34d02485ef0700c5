# SPDX-License-Identifier: Apache-2.0
#
# Mbed TLS 3.6.6 offers RSA-PSS signatures, as clients with TLS 1.3 must, but refuses them when a server has chosen TLS 1.2, which RFC 8446
# (4.2.3) forbids. So https failed with every such server that has an RSA key. This is that one file without the wrong check; the linker takes it
# before the library's own. What was not offered is still refused.

GEN_C += gen/ssl_tls12_client.c
TLS_LIBRARY = $(call src,mbedtls)/library
$(B)/gen/ssl_tls12_client.c: dist/make/tls.mk $(call src,mbedtls)/.unpacked
	@$(call say,GEN,$@)
	$(Q)mkdir -p $(@D) && sed -e 's,^#include "\([a-z0-9_]*\.h\)",#include "$(TLS_LIBRARY)/\1",' \
		-e 's/if (!mbedtls_ssl_sig_alg_is_supported(ssl, sig_alg))/if (0)/' $(TLS_LIBRARY)/ssl_tls12_client.c > $@
	$(Q)grep -q 'if (0)' $@ || { echo 'dist/make/tls.mk: the check is gone from this version of Mbed TLS; remove the file' >&2; rm $@; exit 1; }
# It wants the library's headers, which are copied when that is built.
$(B)/musl/obj/gen/ssl_tls12_client.o $(B)/lint/obj/gen/ssl_tls12_client.o: | $(D)/musl/lib/libmbedtls.a
$(B)/san/obj/gen/ssl_tls12_client.o $(B)/fuzz/obj/gen/ssl_tls12_client.o: | $(D)/san/lib/libmbedtls.a

# The options change the layout of Mbed TLS' structs. Its headers are system headers, so -MMD does not list what they include.
TLS_USERS = $(wildcard net/tls/*.c) net/jwt.c tests/unit/net/tls/gcm.c tests/unit/net/tls/pki.c tests/unit/net/tls/tls_resume.c gen/ssl_tls12_client.c
$(foreach f,musl lint san fuzz,$(TLS_USERS:%.c=$(B)/$(f)/obj/%.o)): net/tls/mbedtls_config.h

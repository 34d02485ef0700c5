# SPDX-License-Identifier: Apache-2.0
#
# net/tls and its unit tests against conda-forge's build of Mbed TLS 4.1, with the machine's libc. That build lacks
# dist/patches/mbedtls, so the code that only patches call is left out with its tests. So is transfer.c, which needs libcurl.
MBEDTLS4 = $(D)/mbedtls4
MBEDTLS4_LEFT_OUT = net/tls/gcm.c net/tls/x25519.c net/tls/transfer.c $(addprefix tests/unit/net/tls/,constraints.c gcm.c patches.c)
MBEDTLS4_SRC = $(filter-out $(MBEDTLS4_LEFT_OUT),$(wildcard net/base/*.c net/tls/*.c tests/unit/net/tls/*.c)) tests/lib/test.c
MBEDTLS4_OBJ = $(MBEDTLS4_SRC:%.c=$(B)/mbedtls4/%.o)

$(MBEDTLS4)/include/mbedtls/ssl.h:
	@$(call say,FETCH,Mbed TLS 4.1)
	$(Q)micromamba create -qy -p $(abspath $(MBEDTLS4)) -c conda-forge mbedtls=4.1
$(B)/mbedtls4/%.o: %.c | $(MBEDTLS4)/include/mbedtls/ssl.h $(D)/src/cmocka/.unpacked
	@$(call say,CC,$<)
	$(Q)mkdir -p $(@D) && $(GCC) -std=gnu23 -O2 -g1 -D_GNU_SOURCE -ffunction-sections -fdata-sections $(WARN) -Werror=implicit -I. \
		-isystem $(MBEDTLS4)/include -isystem $(call src,cmocka)/include -MMD -MP -c $< -o $@
$(B)/mbedtls4/cmocka.o: $(D)/src/cmocka/.unpacked
	$(Q)mkdir -p $(@D) && cd $(<D) && $(GCC) -w $(cmocka_CFLAGS) -c $(cmocka_SRC) -o $(abspath $@)
$(B)/mbedtls4/unit: $(MBEDTLS4_OBJ) $(B)/mbedtls4/cmocka.o $(D)/musl/lib/libapr1.a
	@$(call say,LD,$@)
	$(Q)$(GCC) -Wl,--gc-sections $^ -L$(MBEDTLS4)/lib -Wl,-rpath,$(abspath $(MBEDTLS4))/lib \
		-lmbedtls -lmbedx509 -ltfpsacrypto -lcrypt -lpthread -lm -o $@
-include $(MBEDTLS4_OBJ:.o=.d)

##@ Test
test-mbedtls4: $(B)/mbedtls4/unit            ## the unit tests of net/tls against Mbed TLS 4.1; needs micromamba
	$(Q)$<
test-deep: test-mbedtls4
.PHONY: test-mbedtls4

# SPDX-License-Identifier: Apache-2.0
#
# The libraries of dist/libraries.lock: fetched, patched and compiled below build/deps. SOURCES=DIR names a directory that has
# their files, DEBIAN_MIRROR=URL a mirror for machines without apt.
LOCK = dist/libraries.lock
libraries = dist/scripts/libraries $(LOCK) $(D)
LOCKED := $(shell awk -F'[][]' '/^\[/ { name = $$2 } /^source/ { print name }' $(LOCK))
ALL_UNPACKED = $(LOCKED:%=$(D)/src/%/.unpacked)
# Every object depends on these. The others have one user each, which is named below.
UNPACKED = $(filter-out %/libdeflate/.unpacked %/libisal/.unpacked,$(ALL_UNPACKED))
FORTIFY = $(wildcard dist/fortify/*.h)

# A library's own lines of the lock, so that a change rebuilds only that library. Only `outdated` reads `releases`.
$(LOCKED:%=$(D)/lock/%): $(D)/lock/%: $(LOCK)
	$(Q)mkdir -p $(@D) && sed -n '/^releases/d; /^\[$*]/,/^$$/p' $< > $@.$$$$ && { cmp -s $@.$$$$ $@ && rm $@.$$$$ || mv $@.$$$$ $@; }
$(ALL_UNPACKED): $(D)/src/%/.unpacked: $(D)/lock/% | $(D)/.packages-build
	@$(call say,FETCH,$*)
	$(Q)$(libraries) unpack $*
$(foreach l,$(LOCKED),$(eval $(call src,$(l))/.unpacked: $(wildcard dist/patches/$(l)/*.patch)))

EMBEDDED += licenses=$(B)/gen/licenses.gz sbom_json=$(B)/gen/sbom.json
$(B)/gen/licenses.gz: $(LOCK) $(ALL_UNPACKED)
	@$(call say,GEN,$@)
	$(Q)mkdir -p $(@D) && $(libraries) licenses > $(@:.gz=) && gzip -9nf $(@:.gz=)
$(B)/gen/sbom.json: $(LOCK) $(ALL_UNPACKED) Makefile
	@$(call say,GEN,$@)
	$(Q)mkdir -p $(@D) && $(libraries) sbom $(VERSION) > $@

# ---- Each library: FROM which source package (where its name differs), which files (SRC, without the patterns of SKIP), with which
# flags, and which HEADERS others see; all relative to its sources. Files that no program links are left out, to shorten the build. ----
ev_FROM      = libev
ev_SRC       = ev.c
ev_CFLAGS    = -DEV_STANDALONE=1 -DEV_USE_EPOLL=1 -DEV_USE_POLL=0 -DEV_USE_SELECT=0 -DEV_USE_IOURING=0 -DEV_USE_INOTIFY=0 \
	-DEV_USE_EVENTFD=1 -DEV_USE_SIGNALFD=1 -DEV_USE_TIMERFD=0 -DEV_USE_MONOTONIC=1 -DEV_USE_CLOCK_SYSCALL=0 \
	-DEV_USE_NANOSLEEP=1 -DEV_USE_FLOOR=0
ev_HEADERS   = ev.h
lmdb_SRC     = libraries/liblmdb/mdb.c libraries/liblmdb/midl.c
lmdb_HEADERS = libraries/liblmdb/lmdb.h
mbedtls_SRC  = library/*.c
mbedtls_SKIP = $(patsubst %,library/%.c,aesce bignum_mod% ecp_curves_new lmots lms memory_buffer_alloc mps_% net_sockets nist_kw padlock \
	pkcs7 psa_crypto_se psa_crypto_storage psa_its_file ssl_cache ssl_cookie timing version_features)
mbedtls_CFLAGS  = -Iinclude -Ilibrary -I$(CURDIR) $(MBEDTLS_CONFIG)
mbedtls_HEADERS = include/mbedtls include/psa
x25519_FROM  = mbedtls
x25519_SRC   = 3rdparty/everest/library/Hacl_Curve25519_joined.c
x25519_CFLAGS  = -Iinclude -Ilibrary -I3rdparty/everest/include/everest -I3rdparty/everest/include/everest/kremlib -DMBEDTLS_ECDH_VARIANT_EVEREST_ENABLED -O3
yyjson_SRC   = src/yyjson.c
yyjson_CFLAGS = -DYYJSON_DISABLE_UTILS -DYYJSON_DISABLE_NON_STANDARD # no comments, trailing commas, Infinity
yyjson_HEADERS = src/yyjson.h
z_FROM       = zlib
z_SRC        = *.c
z_SKIP       = infback.c
z_CFLAGS     = -DHAVE_UNISTD_H -D_LARGEFILE64_SOURCE=1
z_HEADERS    = zlib.h zconf.h
deflate_FROM = libdeflate
deflate_SRC  = $(patsubst %,lib/%.c,adler32 crc32 deflate_compress gzip_compress utils x86/cpu_features)
deflate_HEADERS = libdeflate.h
# Only its inflate: the linker drops the rest. It uses libdeflate's checksums, which saves 15 files of assembly.
isal_FROM    = libisal
isal_SRC     = $(addprefix igzip/,igzip.c igzip_inflate.c hufftables_c.c rfc1951_lookup.asm igzip_inflate_multibinary.asm \
	igzip_decode_block_stateless_0[14].asm)
isal_CFLAGS  = -Iinclude -Iigzip -ffunction-sections -fvisibility=hidden \
	-Dcrc32_gzip_refl=libdeflate_crc32 -Disal_adler32=libdeflate_adler32
isal_HEADERS = include/igzip_lib.h
PACKAGES_build += nasm
llhttp_FROM  = nghttp2
llhttp_SRC   = third-party/llhttp/src/*.c
llhttp_CFLAGS  = -Ithird-party/llhttp/include
llhttp_HEADERS = third-party/llhttp/include/llhttp.h
nghttp2_SRC     = lib/*.c
nghttp2_CFLAGS  = -Ilib/includes -DNGHTTP2_STATICLIB -DHAVE_ARPA_INET_H -DHAVE_NETINET_IN_H -DHAVE_CLOCK_GETTIME -DHAVE_DECL_CLOCK_MONOTONIC=1
nghttp2_HEADERS = lib/includes/nghttp2
raft_SRC     = $(patsubst %,src/%.c,byte client compress configuration convert election entry err heap membership message \
	progress random raft recv recv_append_entries recv_append_entries_result recv_request_vote recv_request_vote_result \
	recv_install_snapshot recv_timeout_now restore replication state syscall timeout tracing trail)
raft_CFLAGS  = -Iinclude
raft_HEADERS = include/raft.h
zstd_FROM    = libzstd
zstd_SRC     = lib/common/*.c lib/decompress/*.c
zstd_CFLAGS  = -DZSTD_DISABLE_ASM -DHUF_FORCE_DECOMPRESS_X1 -DZSTD_FORCE_DECOMPRESS_SEQUENCES_SHORT     # one decoder of each kind
zstd_HEADERS = lib/zstd.h lib/zstd_errors.h
zstd_packer_FROM = libzstd
zstd_packer_SRC  = lib/compress/*.c
zstd_packer_CFLAGS = -O0 -DZSTD_NO_INLINE
yaml_FROM    = libyaml
yaml_SRC     = src/*.c
yaml_CFLAGS  = -Iinclude -DYAML_VERSION_MAJOR=0 -DYAML_VERSION_MINOR=2 -DYAML_VERSION_PATCH=5 -DYAML_VERSION_STRING="0.2.5"
yaml_HEADERS = include/yaml.h
apr1_SRC     = crypt_md5.c
cmocka_SRC   = src/cmocka.c
cmocka_CFLAGS  = -Iinclude -D_GNU_SOURCE -DHAVE_MALLOC_H -DHAVE_INTTYPES_H -DHAVE_SIGNAL_H -DHAVE_STRINGS_H -DHAVE_CLOCK_REALTIME \
	-DHAVE_GCC_THREAD_LOCAL_STORAGE -DHAVE_SIGLONGJMP -DHAVE_STRSIGNAL -DHAVE_STRUCT_TIMESPEC
cmocka_HEADERS = include/cmocka.h
seccomp_FROM = libseccomp
seccomp_SRC  = src/*.c
seccomp_SKIP = src/arch-syscall-dump.c
seccomp_CFLAGS  = -Iinclude $(COLD)
seccomp_HEADERS = include/seccomp.h include/seccomp-syscalls.h
crypt_FROM   = libxcrypt
crypt_SRC    = $(patsubst %,lib/%.c,alg-sha512 crypt crypt-bcrypt crypt-sha512 util-*)
crypt_CFLAGS = -I. -Ilib -D_GNU_SOURCE -DHAVE_CONFIG_H -DIN_LIBCRYPT
crypt_HEADERS = crypt.h

# ---- Libraries whose own configure is needed, because each asks libc some 200 questions ----
archive_FROM = libarchive
archive_CONFIGURE = --disable-bsdtar --disable-bsdcpio --disable-bsdcat --disable-bsdunzip --disable-acl --without-bz2lib \
	--without-libb2 --without-iconv --without-lz4 --without-lzma --without-lzo2 --without-cng --without-openssl --without-xml2 \
	--without-expat --without-nettle --without-mbedtls
archive_SRC = $(patsubst %,libarchive/archive_%.c,acl check_magic cmdline cryptor entry* hmac options ppmd8 random rb string* time util virtual \
	read read_add_passphrase read_data_into_fd read_open_* read_support_filter_* $(addprefix read_support_format_,empty raw tar zip) \
	write $(addprefix write_,add_filter_gzip add_filter_zstd disk_posix open_f* set_format set_format_pax set_format_ustar set_options)) \
	libarchive/filter_fork_posix.c
archive_CFLAGS = -DHAVE_ZSTD_compressStream -DHAVE_ZSTD_minCLevel # they are in zstd_packer
archive_HEADERS = libarchive/archive.h libarchive/archive_entry.h
archive_NEEDS = z zstd
curl_SRC = lib/*.c lib/*/*.c
curl_SKIP = lib/vssh/% $(patsubst %,lib/vtls/%.c,apple gtls openssl rustls schannel% wolfssl) $(patsubst %,lib/vauth/%.c,gsasl krb5% ntlm% spnego% %_sspi)
curl_CFLAGS = -imacros $(abspath $(D))/mbedtls_options.h -Iinclude -Ilib -D_GNU_SOURCE -DBUILDING_LIBCURL -DCURL_STATICLIB $(COLD)
curl_CONFIGURE = --with-mbedtls $(addprefix --without-,libpsl libidn2 brotli zstd zlib nghttp2 libgsasl ca-bundle ca-path) \
	$(addprefix --disable-,dict file gopher imap ipfs ldap ldaps mqtt pop3 rtsp telnet tftp websockets alt-svc aws cookies docs doh \
	form-api hsts kerberos-auth negotiate-auth netrc ntlm threaded-resolver unix-sockets)
curl_CONFIGURE += ac_cv_lib_mbedtls_mbedtls_ssl_init=yes    # its test cannot link without net/tls/hooks.h
curl_HEADERS = include/curl
curl_NEEDS = mbedtls mbedx509 mbedcrypto
# The slowest come first, so that no core is idle at the end.
LIBS = mbedtls z zstd curl archive yyjson nghttp2 seccomp raft lmdb yaml crypt apr1 ev x25519 llhttp isal deflate
TEST_LIBS = cmocka zstd_packer

# ---- musl, and the headers of the kernel and the compiler without those of the machine's libc ----
musl_SRC  = crt/*.c src/*/*.c src/malloc/mallocng/*.c
musl_SKIP = $(patsubst %,src/%/%,aio complex crypt math mq) $(patsubst %,src/thread/%_%,cnd mtx thrd tss) src/stdio/%wprintf.c src/stdio/%wscanf.c
math_SRC  = $(patsubst %,src/math/%.c,__fpclassify* __math_* __signbit* *_data ceil copysign* exp exp2 floor fmax* fmin* fmod frexp* ldexp \
	llround log log1p log2 log2f lround pow rint round scalbn* trunc)
# $(call files,NAME,FOLDER), sorted: their order is that of the code in the executable. Make's own `wildcard` may have seen the folder empty.
files = $(filter-out $($(1)_SKIP),$(sort $(shell cd $(2) && echo $($(1)_SRC))))
LIBC_musl = $(D)/musl/libc/lib/libc.a
LIBC_san = | $(D)/.packages-san
$(LIBC_musl): $(call src,musl)/.unpacked
	@$(call say,LIB,musl/libc)
	$(Q)mkdir -p $(D)/musl/system && ln -sfnT "$$($(GCC) -print-file-name=include)" $(D)/musl/system/compiler
	$(Q)ln -sfn -t $(D)/musl/system /usr/include/linux /usr/include/asm-generic /usr/include/bpf \
		"$$(ls -d /usr/include/asm /usr/include/x86_64-linux-gnu/asm 2>/dev/null | tail -n 1)"
	$(Q)rm -rf $(D)/musl/libc && mkdir -p $(D)/musl/libc/obj && cd $(D)/musl/libc/obj && \
		$(abspath $(<D))/configure --prefix=$(abspath $(D)/musl/libc) --disable-shared --disable-wrapper CC='$(GCC)' CFLAGS='$(HARDEN) -w' >configure.log && \
		MAKEFLAGS= make -s -j"$$(nproc)" install AR=ar RANLIB=ranlib BASE_SRCS='$$(addprefix $$(srcdir)/,$(sort $(call files,musl,$(<D)) $(call files,math,$(<D))))'
	$(Q)rm $(D)/musl/libc/include/crypt.h        # it would hide libxcrypt's

LIBCC_musl = $(GCC) $(call musl,$(abspath $(D)),$(CURDIR))
LIBCC_san = clang
LIBFLAGS_musl = -O2 -pipe -ffunction-sections -fdata-sections $(NO_TABLES) $(HARDEN) -w
LIBFLAGS_san = -O1 -g -fsanitize=address -fno-omit-frame-pointer -w   # undefined behaviour is looked for in our own code only
# $(call library,flavour,name): its objects, archive and headers under build/deps/FLAVOUR
define library
$(D)/$(1)/lib/lib$(2).a: $(call src,$(or $($(2)_FROM),$(2)))/.unpacked $($(2)_NEEDS:%=$(D)/$(1)/lib/lib%.a) $(FORTIFY) $(LIBC_$(1))
	@$$(call say,LIB,$(1)/$(2))
	$$(Q)CC='$$(LIBCC_$(1))' CFLAGS='$$(LIBFLAGS_$(1)) $$($(2)_CFLAGS)' HEADERS='$($(2)_HEADERS)' CONFIGURE='$($(2)_CONFIGURE)' \
		dist/scripts/build-library $$(abspath $$(<D) $(D)/$(1)) $(2) $$(call files,$(2),$$(<D))
endef
$(foreach f,musl san,$(foreach l,$(LIBS) $(TEST_LIBS),$(eval $(call library,$(f),$(l)))))
archives = $(foreach f,musl san,$(1:%=$(D)/$(f)/lib/lib%.a))

# ---- What single libraries need besides ----
$(foreach f,musl san fuzz,$(B)/$(f)/obj/roles/runtime/image/gunzip.o): $(call src,libisal)/.unpacked
$(foreach f,musl san fuzz,$(B)/$(f)/obj/roles/runtime/image/pack.o): $(call src,libdeflate)/.unpacked
# AddressSanitizer keeps an unused table that names every format.
$(D)/san/lib/libarchive.a: archive_SRC = libarchive/*.c
LIBS_san = zstd_packer
$(call archives,raft): $(call src,raft)/include/raft.h
$(call src,raft)/include/raft.h: $(call src,raft)/.unpacked
	$(Q)sed 's/@enable_v0@/no/' $@.in > $@
$(call archives,seccomp): $(call src,libseccomp)/include/configure.h
$(call src,libseccomp)/include/configure.h: $(call src,libseccomp)/.unpacked
	$(Q)echo '#define HAVE_LINUX_SECCOMP_H 1' > $@
# The headers that libxcrypt's autoreconf, configure and make would write.
CRYPT_HASHES = ,bcrypt,sha512crypt,
CRYPT_HAVE = ENDIAN_H EXPLICIT_BZERO FCNTL_H GETENTROPY GETRANDOM MAX_ALIGN_T STATIC_ASSERT_IN_ASSERT_H SYSCALL SYS_RANDOM_H SYS_STAT_H \
	SYS_SYSCALL_H SYS_TYPES_H UNISTD_H
$(call archives,crypt): $(call src,libxcrypt)/crypt.h
$(call src,libxcrypt)/crypt.h: $(call src,libxcrypt)/.unpacked
	$(Q)cd $(@D) && { echo '#include <stdalign.h>'; printf '#define %s 1\n' $(CRYPT_HAVE:%=HAVE_%) ENABLE_FAILURE_TOKENS ENDIANNESS_IS_LITTLE; \
		sed 's/.*"version": \("[^"]*"\).*/#define PACKAGE_VERSION \1\n/' .unpacked; } > config.h
	$(Q)cd $(@D) && export LC_ALL=C && perl build-aux/scripts/gen-crypt-hashes-h lib/hashes.conf $(CRYPT_HASHES) > crypt-hashes.h && \
		perl build-aux/scripts/gen-crypt-symbol-vers-h no SYMVER_MIN=XCRYPT_2.0 SYMVER_FLOOR=XCRYPT_2.0 COMPAT_ABI=no lib/libcrypt.map.in > crypt-symbol-vers.h && \
		perl build-aux/scripts/gen-crypt-h lib/crypt.h.in config.h lib/hashes.conf $(CRYPT_HASHES) > crypt.h
$(call src,apr1)/.unpacked: $(call src,musl)/.unpacked dist/patches/apr1/prefix.patch
	$(Q)mkdir -p $(@D) && cp $(<D)/src/crypt/crypt_md5.c $(@D) && patch -s -p1 -d $(@D) < $(word 2,$^) && touch $@

# Mbed TLS' options change the layout of its structs. Its headers are system headers, so -MMD does not list what they include.
$(call archives,mbedtls): net/tls/mbedtls_config.h net/tls/hooks.h net/tls/sha256.h
TLS_USERS = $(wildcard net/tls/*.c tests/unit/net/tls/*.c tests/fuzz/tls_*.c)
$(foreach f,musl san fuzz,$(TLS_USERS:%.c=$(B)/$(f)/obj/%.o)): net/tls/mbedtls_config.h $(call src,mbedtls)/.unpacked
# curl's configure loses quotes in flags, and expects Mbed TLS as three archives.
$(call archives,curl): | $(D)/mbedtls_options.h
$(D)/mbedtls_options.h:
	$(Q)mkdir -p $(@D) && echo '#define MBEDTLS_USER_CONFIG_FILE "$(CURDIR)/net/tls/mbedtls_config.h"' > $@
$(call archives,mbedx509 mbedcrypto):
	$(Q)mkdir -p $(@D) && echo '!<arch>' > $@

##@ Check
outdated: | $(D)/.packages-build             ## list the libraries and catalogue images that have newer versions; REGISTRY_MIRROR=URL replaces Docker Hub
	$(Q)$(libraries) outdated $(CATALOGUE)
.PHONY: outdated
